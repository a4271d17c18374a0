import { useState } from 'preact/hooks'
import {
  Button,
  Card,
  Check,
  chosenNamespace,
  clockText,
  dayText,
  Empty,
  Failure,
  Heading,
  matcher,
  requestApi,
  Search,
  type Subject,
  texts,
  useLive,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type ExplanationStatus, historyPath, type Operation } from '../shared/kinds.ts'
import { Changes } from './changes.tsx'
import { type HistoryScope, requestHistory, useTimeline } from './operations.ts'
import { Reversal, type ReversalRequest } from './reversal.tsx'
import { words } from './texts.ts'

interface EntryProps {
  operation: Operation['spec']
  scope: HistoryScope
  wish(wish: ReversalRequest): void
}

function Details({ operation: { revision, object, session, message }, scope, wish }: EntryProps) {
  const { value, error } = useResponse(() => requestApi<Operation>(`${historyPath}/operations/${revision}`), [])
  const namespace = scope.namespace || object?.namespace || undefined
  const restored = scope.object ?? (namespace && words.namespace(namespace))
  const undo = { title: words.undoTitle(message), verb: words.undo, spec: { revision }, isOfCommand: Boolean(session) }
  const spec = { to: { revision }, namespace, objects: scope.object ? [scope.object] : undefined }
  return (
    <div class="stack">
      <Failure error={error} />
      <Changes changes={value?.status?.changes ?? []} />
      <div class="row">
        <Button act={() => wish(undo)}>{words.undoThis}</Button>
        {restored && (
          <Button act={() => wish({ title: words.restoreTitle(restored, revision), verb: words.restore, spec })}>
            {words.restoreToHere}
          </Button>
        )}
      </div>
    </div>
  )
}

function Entry(props: EntryProps) {
  const { revision, time, user, tool, commit, message, reason, loops } = props.operation
  const [isOpen, setOpen] = useState(false)
  const about = [user, tool, commit, loops && words.loops(loops), texts.actions.revision(revision)]
  return (
    <details class="operation" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <time dateTime={time}>{clockText(time)}</time>
        <span>
          <b>{message}</b> {reason && <q>{reason}</q>}
          <small>{about.filter(Boolean).join(' · ')}</small>
        </span>
      </summary>
      {isOpen && <Details {...props} />}
    </details>
  )
}

function Timeline(scope: HistoryScope) {
  const [withLoops, setWithLoops] = useState(false)
  const [filter, setFilter] = useState('')
  const [wished, wish] = useState<ReversalRequest>()
  const { operations, hasOlder, isLoading, error, showOlder } = useTimeline(scope, withLoops)
  const found = operations.filter(({ message, user, reason, tool }) =>
    matcher(filter)([message, user, reason, tool].join(' ')),
  )
  return (
    <>
      <div class="row">
        <Search label={texts.common.filter} value={filter} set={setFilter} />
        <Check label={words.withLoops} value={withLoops} set={setWithLoops} />
      </div>
      <Failure error={error} />
      {[...Map.groupBy(found, ({ time }) => dayText(time))].map(([day, own]) => (
        <Card key={day} title={day}>
          {own.map((operation) => (
            <Entry key={operation.revision} {...{ operation, scope, wish }} />
          ))}
        </Card>
      ))}
      {found.length === 0 && !error && (
        <Empty isLoading={isLoading}>{filter ? texts.common.noMatch : words.none}</Empty>
      )}
      {hasOlder && <Button act={showOlder}>{words.older}</Button>}
      {wished && <Reversal {...wished} close={() => wish(undefined)} />}
    </>
  )
}

export function History() {
  return (
    <>
      <Heading title={words.title} />
      <Timeline namespace={useLive(chosenNamespace)} />
    </>
  )
}

/** Explains an object's state and lists its changes. Also works for a deleted object. */
export function ObjectHistory({ kind, object: { metadata } }: Subject) {
  const scope = { namespace: metadata.namespace, object: `${kind.id}/${metadata.name}` }
  const { value, error } = useResponse(
    () => requestHistory<ExplanationStatus>('Explanation', scope),
    [metadata.resourceVersion],
  )
  return (
    <>
      <Card title={words.why}>
        <div class="stack why">
          {error?.message}
          {value?.sentences.map(({ text, depth, lines }, at) => (
            <p key={at} class={depth > 0 ? 'cause' : ''}>
              {text}
              {lines && <code>{lines.join('\n')}</code>}
            </p>
          ))}
        </div>
      </Card>
      <Timeline {...scope} />
    </>
  )
}
