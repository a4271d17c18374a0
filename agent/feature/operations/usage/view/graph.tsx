import { useState } from 'preact/hooks'
import { Card, clockText } from '../../dashboard/browser/view-api.ts'
import { type Measure, spanMs, stepMs, type Usage, valueText } from '../shared/series.ts'

export interface GraphSpec {
  title: string
  /** The first one sets the unit. */
  lines: [Measure, ...Measure[]]
  capacity?: Measure
}

const minuteText = (timeMs: number): string => clockText(new Date(timeMs).toISOString()).slice(0, 5)

/** One graph over 24 hours. The legend shows the last values, or those under the pointer. */
export function Graph({ title, lines, capacity, usage: { times, values, nowMs } }: GraphSpec & { usage: Usage }) {
  const [pointedMs, point] = useState<number>()
  const startMs = nowMs - spanMs
  const limit = capacity && values[capacity]?.at(-1)
  const peak = Math.max(...lines.flatMap((line) => values[line] ?? []))
  const top = Math.max(limit ?? peak * 1.1, peak, lines[0] === 'cpu' ? 0.01 : 1024)
  const x = (timeMs: number) => (((timeMs - startMs) / spanMs) * 100).toFixed(2)
  // Each run starts with a dot, so that a single step between two gaps is visible.
  const pathOf = (line: Measure) =>
    times
      .map((timeMs, index) => {
        const at = `${x(timeMs)} ${(100 - ((values[line]?.[index] ?? 0) / top) * 100).toFixed(1)}`
        return times[index - 1] === timeMs - stepMs ? `L${at}` : `M${at}h0`
      })
      .join('')
  const shown = Math.max(
    0,
    times.findLastIndex((timeMs) => timeMs <= (pointedMs ?? nowMs)),
  )
  return (
    <Card title={title}>
      <div class="usage-body">
        <p class="usage-legend">
          {lines.map((line, index) => (
            <span key={line} class={`usage-line-${index}`}>
              {valueText(line, values[line]?.[shown] ?? 0)} {lines.length > 1 && line}
            </span>
          ))}
          <span class="muted">at {minuteText(times[shown]!)}</span>
        </p>
        <p class="usage-axis">{valueText(lines[0], top)}</p>
        <svg
          class="usage-graph"
          viewBox="0 0 100 100"
          preserveAspectRatio="none"
          role="img"
          aria-label={`${title} in the last 24 hours, with a peak of ${valueText(lines[0], peak)}`}
          onPointerMove={({ clientX, currentTarget }) => {
            const { left, width } = currentTarget.getBoundingClientRect()
            point(startMs + ((clientX - left) / width) * spanMs)
          }}
          onPointerLeave={() => point(undefined)}
        >
          <path class="usage-grid" d={`M0 0H100M0 50H100M0 100H100${pointedMs ? `M${x(times[shown]!)} 0V100` : ''}`} />
          {lines.map((line, index) => (
            <path key={line} class={`usage-line-${index}`} d={pathOf(line)} />
          ))}
        </svg>
        <p class="usage-axis">
          {[0, 0.25, 0.5, 0.75].map((share) => (
            <span key={share}>{minuteText(startMs + share * spanMs)}</span>
          ))}
          <span>now</span>
        </p>
      </div>
    </Card>
  )
}
