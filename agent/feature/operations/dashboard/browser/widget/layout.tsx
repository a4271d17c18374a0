import type { ComponentChildren, ComponentType } from 'preact'
import { useEffect, useErrorBoundary } from 'preact/hooks'
import type { Tone } from '../../model/workload.ts'
import { useResponse } from '../state/live.ts'
import { texts } from '../text/texts.ts'

export type Parent<Props = unknown> = Props & { children?: ComponentChildren }

/** A view's heading, which also sets the tab's title. Its children appear on the right. */
export function Heading({ title, above, children }: Parent<{ title: string; above?: ComponentChildren }>) {
  useEffect(() => {
    document.title = texts.shell.tabTitle(title)
  }, [title])
  return (
    <div class="heading">
      <div>
        {above && <p class="muted">{above}</p>}
        <h1>{title}</h1>
      </div>
      <div class="row">{children}</div>
    </div>
  )
}

export function Card({ title, actions, children }: Parent<{ title?: string; actions?: ComponentChildren }>) {
  return (
    <section class="card">
      {actions ? (
        <div class="card-heading">
          <h2>{title}</h2>
          <div class="row">{actions}</div>
        </div>
      ) : (
        title && <h2>{title}</h2>
      )}
      {children}
    </section>
  )
}

export type Fact = [name: string, value: ComponentChildren]

/** Those without a value are left out. */
export function Facts({ facts }: { facts: Fact[] }) {
  const isTold = ([, value]: Fact) => (Array.isArray(value) ? value.length > 0 : value || value === 0)
  return (
    <dl class="facts">
      {facts.filter(isTold).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}

export function Failure({ error }: { error?: { message: string } }) {
  return error ? (
    <p class="note bad" role="alert">
      {error.message}
    </p>
  ) : null
}

const maxNotes = 10

/** Problems or consequences, one on each line. Renders nothing without lines. */
export function Notes({ title, lines = [], tone = 'warn' }: { title?: string; lines?: string[]; tone?: Tone }) {
  if (lines.length === 0) return null
  const paragraphs = lines.map((line) => <p key={line}>{line}</p>)
  return (
    <div class={`note ${tone}`}>
      {title && <b>{title}</b>}
      {paragraphs.slice(0, maxNotes)}
      {lines.length > maxNotes && (
        <details>
          <summary>{texts.common.more(lines.length - maxNotes)}</summary>
          {paragraphs.slice(maxNotes)}
        </details>
      )}
    </div>
  )
}

export function Empty({ isLoading, children }: Parent<{ isLoading?: boolean }>) {
  return <p class="empty">{isLoading ? texts.common.loading : (children ?? texts.common.nothing)}</p>
}

/** An error boundary, so that an object of an unexpected shape breaks only its own view. */
export function Contained({ children }: Parent) {
  const [error] = useErrorBoundary()
  return error ? <Failure error={{ message: texts.shell.cannotShow(String(error)) }} /> : children
}

/** A component whose code is fetched when it is first shown. */
export function lazyComponent<Props extends object>(load: () => Promise<ComponentType<Props>>) {
  return (props: Props) => {
    const { value: Loaded, error } = useResponse(load, [])
    if (error) return <Failure error={{ message: texts.shell.cannotLoad }} />
    return Loaded ? <Loaded {...props} /> : <Empty isLoading />
  }
}
