import type { ComponentChildren } from "preact";

interface MarkedProps {
  /** With `code`, **strong** and [links](elsewhere.md), as the documentation writes them. */
  readonly text: string;
}

const MARKS = /`([^`]+)`|\*\*([^*]+)\*\*|\[([^\]]+)\]\(([^)]+)\)/g;

/** A line of the documentation. Its links lead to files that no node serves, so the file is named. */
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
