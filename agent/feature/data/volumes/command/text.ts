import { tableText } from '../../../../framework/command/table-text.ts'

export const timeText = (time: string | undefined): string => (time ? `${time.slice(0, 19)}Z` : '-')

/** Empty without rows. */
export const titledTable = (title: string, heads: string[], rows: string[][]): string =>
  rows.length === 0 ? '' : `${title}\n${tableText(heads, rows)}`

export const paragraphs = (texts: string[]): string => texts.filter(Boolean).join('\n\n')
