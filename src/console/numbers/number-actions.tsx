import type { Body } from "../../admin/responses.js";
import { DialogButton } from "../components/dialog-button.js";
import { ReasonField } from "../components/field.js";
import { useShared } from "../state.js";

const ACTIONS = {
  release: {
    action: "Release",
    about:
      "Use this if no document carries the number. The next draw gets it if the sequence reuses released numbers. Otherwise it stays a gap with your reason.",
    done: "is released",
  },
  void: {
    action: "Void",
    about: "The number stays a gap for good, with your reason. You cannot undo this.",
    done: "is void",
  },
} as const;

interface NumberActionProps {
  readonly kind: keyof typeof ACTIONS;
  readonly prefix: string;
  readonly fullNumber: string;
  /** The draw that the page shows. If the number has since gone to another draw, it is left alone. */
  readonly messageId: string;
  readonly onDone: () => void;
}

/** A button that releases or voids a number. */
export function NumberAction({ kind, prefix, fullNumber, messageId, onDone }: NumberActionProps) {
  const { connection, showToast: tell } = useShared();
  const { action, about, done } = ACTIONS[kind];
  const settle = async ({ reason }: Readonly<Record<string, string>>): Promise<void> => {
    const body = { prefix, full_number: fullNumber, message_id: messageId, reason };
    const { note } = await connection.post<Body<"release" | "void">>(`api/v1/${kind}`, { body });
    tell(`${fullNumber} ${done}${note === undefined ? "" : `: ${note}`}`);
    onDone();
  };
  return (
    <DialogButton label={action} title={`${action}: ${fullNumber}`} action={action} isDangerous save={settle}>
      <p>{about}</p>
      <ReasonField example="the order was cancelled" />
    </DialogButton>
  );
}
