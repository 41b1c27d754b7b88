import type { Cluster } from "../../admin/responses.js";
import { DialogButton } from "../components/dialog-button.js";
import { count, instant } from "../format.js";
import { saveAs } from "../save-as.js";
import { useShared } from "../state.js";

const MEBIBYTE = 1024 ** 2;

export function Backups({ last }: { readonly last: Cluster["last_backup"] }) {
  const { connection } = useShared();
  const save = async (): Promise<void> => {
    const day = new Date().toISOString().slice(0, "2026-12-18".length);
    saveAs(await connection.file("api/v1/cluster/backup", { consistency: "linearizable" }), `folio-${day}.backup`);
  };
  return (
    <section class="card">
      <h2>Backups</h2>
      <p>
        {last == null
          ? "None was ever made."
          : `The last one was made on ${instant(last.time)} (${count(Math.ceil(last.bytes / MEBIBYTE))} MiB).`}{" "}
        <code>folio backup FOLDER --every 24h --keep 7</code> makes and checks one every day.
      </p>
      <div class="actions">
        <DialogButton label="Download a backup" title="Download a backup" action="Download" save={save}>
          <p>
            The file has every number, record and setting. It is not checked until you restore it, so it doesn't count
            as the last backup.
          </p>
          <p>
            The download needs a majority of the nodes. Without one, use <code>folio backup FILE</code>.
          </p>
        </DialogButton>
      </div>
    </section>
  );
}
