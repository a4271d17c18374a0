/** Lines of a unified diff. Each keeps its sign, so that colour is not the only cue. */
export function Diff({ lines }: { lines: string[] }) {
  const shown = (line: string) => {
    if (line.startsWith('+')) return <ins class="good">{line}</ins>
    if (line.startsWith('-')) return <del class="bad">{line}</del>
    return line.startsWith('@@') ? <span class="muted">⋯</span> : <span>{line}</span>
  }
  return <pre class="diff">{lines.map(shown)}</pre>
}
