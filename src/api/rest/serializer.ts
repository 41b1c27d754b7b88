import writerOf from "fast-json-stringify";

type Serializer = (response: unknown) => string;

/**
 * Serializes responses by their schemas. Each is compiled on first use, because compiling all of them took a fifth of
 * the start-up time.
 */
export const responseSerializer = ({ schema }: { readonly schema: unknown }): Serializer => {
  let serialize: Serializer | undefined;
  return (response) => {
    serialize ??= writerOf(schema as Parameters<typeof writerOf>[0]);
    return serialize(response);
  };
};
