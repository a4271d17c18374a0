import type { ApiObject } from '../../../../../../api/object/object.ts'
import { useAllowed } from '../cluster/access.ts'
import { fieldIs, useCollection } from '../cluster/collection.ts'
import { type Kind, pathOf } from '../cluster/kinds.ts'
import { requestApi } from '../cluster/request.ts'
import { podSelectionOf, type Subject } from '../cluster/subject.ts'
import type { ObjectTab } from '../extension/feature-view.ts'
import { featureViews } from '../extension/installed.ts'
import { useResponse } from '../state/live.ts'
import { linkTo, linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Contained, Empty, Failure, Heading, lazyComponent } from '../widget/layout.tsx'
import { Actions } from './actions.tsx'
import { Logs } from './logs.tsx'
import { Ports } from './ports.tsx'
import { Summary } from './summary.tsx'

const hasPods = (subject: Subject) => podSelectionOf(subject) !== undefined
const hasPodsInNamespace = (subject: Subject) => subject.kind.isNamespaced && hasPods(subject)
const Edit = lazyComponent<Subject>(async () => (await import('../editor/edit.tsx')).Edit)
const PodTerminal = lazyComponent<Subject>(async () => (await import('./terminal.tsx')).PodTerminal)

/** The first is the default. */
const tabs: readonly (ObjectTab & { name: string })[] = [
  { name: 'summary', title: texts.tabs.summary, Component: Summary },
  { name: 'yaml', title: texts.tabs.yaml, Component: Edit },
  { name: 'logs', title: texts.tabs.logs, Component: Logs, appliesTo: hasPods },
  { name: 'terminal', title: texts.tabs.terminal, Component: PodTerminal, appliesTo: hasPodsInNamespace },
  { name: 'ports', title: texts.tabs.ports, Component: Ports, appliesTo: hasPodsInNamespace },
  ...featureViews.flatMap(({ name, objectTab }) => (objectTab ? [{ ...objectTab, name }] : [])),
]

const tabsOf = (subject: Subject) => tabs.filter(({ appliesTo }) => appliesTo?.(subject) ?? true)

function Tabs({ tab, ...subject }: Subject & { tab?: string }) {
  const { kind, object } = subject
  const { namespace, name } = object.metadata
  const logs = {
    verb: 'get',
    resource: 'pods',
    subresource: 'log',
    namespace,
    name: kind.id === 'pods' ? name : undefined,
  }
  const hidesLogs = useAllowed(hasPods(subject) ? logs : undefined) === false
  const shown = tabsOf(subject).filter((one) => !(hidesLogs && one.name === 'logs'))
  const chosen = shown.find(({ name }) => name === tab) ?? shown[0]!
  return (
    <>
      <nav class="tabs" aria-label={kind.kind}>
        {shown.map(({ name, title }) => (
          <a
            key={name}
            href={linkToObject(kind.id, object.metadata, name)}
            aria-current={name === chosen.name && 'page'}
          >
            {title}
          </a>
        ))}
      </nav>
      <Contained key={chosen.name}>
        <chosen.Component {...subject} />
      </Contained>
    </>
  )
}

function MissingObject(subject: Subject) {
  return (
    <>
      <p class="note quiet">{texts.object.gone}</p>
      {tabsOf(subject).map(
        ({ name, Component, showsMissingObject }) => showsMissingObject && <Component key={name} {...subject} />,
      )}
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
  // A user may be allowed to get an object but not to list it. It is then fetched after each refused list.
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
        <MissingObject
          kind={kind}
          object={{ apiVersion: kind.apiVersion, kind: kind.kind, metadata: { namespace, name } }}
        />
      )}
    </>
  )
}
