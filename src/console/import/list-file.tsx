import { useState } from "preact/hooks";

interface ListFileProps {
  readonly onFiles: (files: readonly File[]) => void;
}

/** A file input that also accepts dropped files. */
export function ListFile({ onFiles }: ListFileProps) {
  const [isOver, setOver] = useState(false);
  const take = (files: FileList | null | undefined): void => {
    if (files && files.length > 0) onFiles([...files]);
  };
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    setOver(false);
    take(event.dataTransfer?.files);
  };
  const over = (event: DragEvent): void => {
    // Otherwise the browser opens the file.
    event.preventDefault();
    setOver(true);
  };
  return (
    <label class={`drop ${isOver ? "over" : ""}`} onDragOver={over} onDragLeave={() => setOver(false)} onDrop={drop}>
      Drop a list here, or choose its files (CSV, Excel)
      <input
        type="file"
        multiple
        accept=".csv,.txt,.tsv,.xlsx,.ndjson,.json"
        onChange={(event) => take(event.currentTarget.files)}
      />
    </label>
  );
}
