import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Empty } from './layout.tsx'

export interface Column<Item> {
  title: string
  /** The value for sorting and filtering. It is also displayed unless there is a `show`. */
  value(item: Item): string | number
  show?(item: Item): ComponentChildren
  /** In characters, if there is room. */
  width: number
  /** Left out on a phone. */
  isMinor?: boolean
  /** Keeps its width on any screen, so that buttons are not cut off. */
  isFixed?: boolean
}

interface TableProps<Item> {
  label: string
  items: Item[]
  columns: Column<Item>[]
  /** Where the first cell leads. Without a link, the cell still takes the keyboard focus. */
  link?(item: Item): string
  filter?: string
  isLoading?: boolean
  /** Shown if there are no items. */
  empty?: string
}

type Order = { title: string; sign: 1 | -1 }

/** As in the style sheet. */
const rowPx = 48
/** Extra rows that are rendered above and below the visible ones. */
const spareRows = 8
const collator = new Intl.Collator(texts.language, { numeric: true })
const steps: Record<string, number> = {
  ArrowDown: 1,
  ArrowUp: -1,
  PageDown: 10,
  PageUp: -10,
  End: Number.POSITIVE_INFINITY,
  Home: Number.NEGATIVE_INFINITY,
}

function arranged<Item>({ items, columns, filter }: TableProps<Item>, order?: Order): Item[] {
  const fits = matcher(filter ?? '')
  const wordsOf = (item: Item) => columns.map(({ value }) => value(item)).filter((value) => typeof value === 'string')
  const kept = filter ? items.filter((item) => fits(wordsOf(item).join(' '))) : items
  const by = columns.find(({ title }) => title === order?.title)
  if (!by || !order) return kept
  const compare = (a: string | number, b: string | number) =>
    typeof a === 'number' ? a - Number(b) : collator.compare(a, String(b))
  return kept.toSorted((a, b) => order.sign * compare(by.value(a), by.value(b)))
}

/** Tracks which rows are rendered, and which row is the table's only tab stop. The arrow keys move that stop. */
function useWindow(count: number) {
  const scroller = useRef<HTMLDivElement>(null)
  const [top, setTop] = useState(0)
  const [focused, setFocused] = useState<{ index: number }>()
  const size = Math.ceil(innerHeight / rowPx) + 2 * spareRows
  const from = Math.max(0, Math.min(top - spareRows, count - size))
  const to = Math.min(count, from + size)
  const isThere = (index: number) => index >= from && index < to
  useLayoutEffect(() => {
    if (focused) scroller.current!.querySelector<HTMLElement>('a[tabindex="0"]')?.focus()
  }, [focused])
  const move = (event: KeyboardEvent, at: number) => {
    const step = steps[event.key]
    if (step === undefined) return
    event.preventDefault()
    const index = Math.max(0, Math.min(count - 1, at + step))
    if (!isThere(index)) setTop(index)
    setFocused({ index })
  }
  const onScroll = () => setTop(Math.floor(scroller.current!.scrollTop / rowPx))
  const stop = focused && isThere(focused.index) ? focused.index : Math.min(top, count - 1)
  return { scroller, from, to, stop, move, onScroll }
}

function Gap({ rows }: { rows: number }) {
  return <tbody aria-hidden="true">{rows > 0 && <tr style={{ height: `${rows * rowPx}px` }} />}</tbody>
}

/** A table that renders only its visible rows. */
export function Table<Item extends { key: string }>(props: TableProps<Item>) {
  const { label, columns, link, filter, isLoading } = props
  const [order, setOrder] = useState<Order>()
  const items = useMemo(() => arranged(props, order), [props.items, columns, filter, order])
  const { scroller, from, to, stop, move, onScroll } = useWindow(items.length)
  const whole = columns.reduce((sum, { width }) => sum + width, 0)
  const onPhone = columns.reduce((sum, { width, isMinor, isFixed }) => sum + (isMinor || isFixed ? 0 : width), 0)
  const head = ({ title, width, isMinor, isFixed }: Column<Item>) => {
    const sign = order?.title === title ? order.sign : undefined
    const sort = sign && (sign > 0 ? 'ascending' : 'descending')
    return (
      <th
        key={title}
        class={isMinor ? 'minor' : ''}
        style={isFixed ? { width: `${width / 2}rem` } : { '--share': width }}
        aria-sort={sort}
      >
        <button type="button" onClick={() => setOrder({ title, sign: sign === 1 ? -1 : 1 })}>
          {title}
        </button>
      </th>
    )
  }
  const row = (item: Item, index: number) => (
    <tr key={item.key} aria-rowindex={index + 2}>
      {columns.map(({ title, value, show = value, isMinor }, place) => (
        <td key={title} class={isMinor ? 'minor' : ''} title={show === value ? String(value(item)) : undefined}>
          {place > 0 ? (
            show(item)
          ) : (
            <a href={link?.(item)} tabIndex={index === stop ? 0 : -1} onKeyDown={(event) => move(event, index)}>
              {show(item)}
            </a>
          )}
        </td>
      ))}
    </tr>
  )
  return (
    <div class="table" ref={scroller} onScroll={onScroll}>
      <table
        aria-label={label}
        aria-rowcount={items.length + 1}
        style={{ '--letters': whole, '--phone-letters': onPhone }}
        hidden={to === 0}
      >
        <thead>
          <tr aria-rowindex={1}>{columns.map(head)}</tr>
        </thead>
        <Gap rows={from} />
        <tbody>{items.slice(from, to).map((item, offset) => row(item, from + offset))}</tbody>
        <Gap rows={items.length - to} />
      </table>
      {to === 0 && <Empty isLoading={isLoading}>{filter ? texts.common.noMatch : props.empty}</Empty>}
    </div>
  )
}
