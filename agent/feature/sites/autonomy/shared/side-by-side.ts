export interface DiffRow {
  left: string[]
  right: string[]
  isChange: boolean
}

/** Arranges the lines of a diff in two columns: removed lines on the left, beside the lines that replace them. */
export function sideBySide(lines: readonly string[]): DiffRow[] {
  const rows: DiffRow[] = []
  for (const line of lines) {
    const [sign, text] = [line[0], line.slice(2)]
    const isChange = sign !== ' '
    let row = rows.at(-1)
    if (row?.isChange !== isChange || (sign === '-' && row.right.length > 0)) {
      row = { left: [], right: [], isChange }
      rows.push(row)
    }
    if (sign !== '+') row.left.push(text)
    if (sign !== '-') row.right.push(text)
  }
  return rows
}
