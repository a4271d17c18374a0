import type { ApiObject } from '../../../../../api/object/object.ts'
import { fieldIs, useCollection } from '../cluster/collection.ts'
import { type Kind, pathOf } from '../cluster/kinds.ts'
import { requestApi } from '../cluster/request.ts'
import { podSelectionOf, type Subject } from '../cluster/subject.ts'
import { ObjectHistory } from '../history/history.tsx'
import { useResponse } from '../state/live.ts'
import { linkTo, linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Contained, Empty, Failure, Heading, lazyComponent } from '../widget/layout.tsx'
import { Actions } from './actions.tsx'
import { Logs } from './logs.tsx'
import { Ports } from './ports.tsx'
import { Summary } from './summary.tsx'

const tabs = {
  summary: Summary,
  yaml: lazyComponent<Subject>(async () => (await import('../editor/edit.tsx')).Edit),
  logs: Logs,
  terminal: lazyComponent<Subject>(async () => (await import('./terminal.tsx')).PodTerminal),
  ports: Ports,
  history: ObjectHistory,
}
type TabName = keyof typeof tabs

function tabsOf(subject: Subject): TabName[] {
  const ofPods: TabName[] = subject.kind.isNamespaced ? ['logs', 'terminal', 'ports'] : ['logs']
  return ['summary', 'yaml', ...(podSelectionOf(subject) ? ofPods : []), 'history']
}

function Tabs({ tab, ...subject }: Subject & { tab?: string }) {
  const { kind, object } = subject
  const names = tabsOf(subject)
  const chosen = names.find((name) => name === tab) ?? 'summary'
  const Tab = tabs[chosen]
  return (
    <>
      <nav class="tabs" aria-label={kind.kind}>
        {names.map((name) => (
          <a key={name} href={linkToObject(kind.id, object.metadata, name)} aria-current={name === chosen && 'page'}>
            {texts.tabs[name]}
          </a>
        ))}
      </nav>
      <Contained key={chosen}>
        <Tab {...subject} />
      </Contained>
    </>
  )
}

export function ObjectView({
  kind,
  namespace,
  name,
  tab,
}: {
  kind: Kind
  namespace?: string
  name: string
  tab?: string
}) {
  const list = useCollection(kind, { namespace, fieldSelector: fieldIs('metadata.name', name) })
  // Some may get an object that they may not list; they see it anew at each refused try.
  const got = useResponse(
    async () => list.error && requestApi<ApiObject>(pathOf(kind, { namespace, name })),
    [list.error],
  )
  const object = [list.rows[0]?.object, got.value].find((found) => found?.metadata?.name === name)
  const above = (
    <>
      <a href={linkTo('list', kind.id)}>{kind.kind}</a>
      {namespace && ` · ${namespace}`}
    </>
  )
  return (
    <>
      <Heading title={name} above={above}>
        {object && <Actions {...{ kind, object }} />}
      </Heading>
      <Failure error={got.error} />
      {object && <Tabs {...{ kind, object, tab }} />}
      {list.isLoading && <Empty isLoading />}
      {!object && !list.error && !list.isLoading && (
        <>
          <p class="note quiet">{texts.object.gone}</p>
          <ObjectHistory kind={kind} object={{ metadata: { namespace, name } }} />
        </>
      )}
    </>
  )
}
