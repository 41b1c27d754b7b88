interface SparkProps {
  readonly values: readonly number[];
  /** The text alternative for screen readers. */
  readonly label: string;
}

const HEIGHT = 24;
const BAR = 4;

/** A small row of bars. */
export function Spark({ values, label }: SparkProps) {
  const most = Math.max(1, ...values);
  return (
    <svg class="spark" viewBox={`0 0 ${values.length * BAR} ${HEIGHT}`} role="img" aria-label={label}>
      {values.map((value, index) => {
        const height = value === 0 ? 1 : Math.max(2, (value / most) * HEIGHT);
        const isNone = value === 0;
        return (
          <rect
            key={index}
            class={isNone ? "none" : ""}
            x={index * BAR}
            y={HEIGHT - height}
            width={BAR - 1}
            height={height}
          />
        );
      })}
    </svg>
  );
}
