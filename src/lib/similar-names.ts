/** Names of up to this many letters are words: one letter changed gives another word (HOST, POST), and is no typo. */
const WORD_LENGTH_MAX = 5;

/** Whether a name is another one with a letter too many, too few, changed or swapped. */
export function isNearly(given: string, name: string, wordLengthMax = WORD_LENGTH_MAX): boolean {
  if (given === name) return true;
  const [shorter, longer] = given.length < name.length ? [given, name] : [name, given];
  if (longer.length - shorter.length > 1) return false;
  let same = 0;
  while (same < shorter.length && shorter[same] === longer[same]) same += 1;
  const rest = longer.slice(same + 1);
  if (longer.length > shorter.length) return rest === shorter.slice(same);
  const isSwapped = longer[same] === shorter[same + 1] && longer[same + 1] === shorter[same];
  if (isSwapped && longer.slice(same + 2) === shorter.slice(same + 2)) return true;
  return name.length > wordLengthMax && rest === shorter.slice(same + 1);
}
