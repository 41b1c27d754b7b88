import type { ComponentChildren } from "preact";

interface MarkedProps {
  /** Markdown with `code`, **strong** and [links](elsewhere.md). */
  readonly text: string;
}

const MARKS = /`([^`]+)`|\*\*([^*]+)\*\*|\[([^\]]+)\]\(([^)]+)\)/g;

/** Renders one line of the manual. Nodes don't serve the linked files, so a link becomes the file's name. */
export function Marked({ text }: MarkedProps) {
  const parts: ComponentChildren[] = [];
  let end = 0;
  for (const { 0: mark, 1: code, 2: strong, 3: title, 4: target = "", index } of text.matchAll(MARKS)) {
    parts.push(text.slice(end, index));
    if (code !== undefined) parts.push(<code key={index}>{code}</code>);
    else if (strong !== undefined) parts.push(<strong key={index}>{strong}</strong>);
    else parts.push(`${title} (${target.replace(/#.*$/, "").replace(/^(\.\.\/)?/, "docs/")})`);
    end = index + mark.length;
  }
  return (
    <>
      {parts}
      {text.slice(end)}
    </>
  );
}
