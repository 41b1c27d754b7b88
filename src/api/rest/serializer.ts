import writerOf from "fast-json-stringify";

type Writer = (answer: unknown) => string;

/**
 * Writes answers as their schemas say. Each is compiled when it is first needed: a node that starts has some hundred of them, which
 * took it a fifth of its time.
 */
export const answerWriter = ({ schema }: { readonly schema: unknown }): Writer => {
  let writer: Writer | undefined;
  return (answer) => {
    writer ??= writerOf(schema as Parameters<typeof writerOf>[0]);
    return writer(answer);
  };
};
