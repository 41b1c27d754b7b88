import writerOf from "fast-json-stringify";

type Writer = (answer: unknown) => string;

/**
 * Serializes responses by their schemas. Each is compiled on first use, because compiling all of them took a fifth of
 * the start-up time.
 */
export const answerWriter = ({ schema }: { readonly schema: unknown }): Writer => {
  let writer: Writer | undefined;
  return (answer) => {
    writer ??= writerOf(schema as Parameters<typeof writerOf>[0]);
    return writer(answer);
  };
};
