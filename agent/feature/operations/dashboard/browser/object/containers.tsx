import type { Container, ContainerStatus, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { podSpecOf, toneOf } from '../../model/workload.ts'
import { isAmong, pods, replicaSets, workloadKinds } from '../cluster/kinds.ts'
import { containerStatusesOf, type Subject } from '../cluster/subject.ts'
import { momentText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Badge } from '../widget/indicators.tsx'
import { Card, type Fact, Facts } from '../widget/layout.tsx'

const words = texts.containers

const listText = (amounts: object = {}) =>
  Object.entries(amounts)
    .map((entry) => entry.join(' '))
    .join(', ')

function factsOf({ image, ports, resources, volumeMounts }: Container, status?: ContainerStatus): Fact[] {
  const ended = status?.state?.terminated ?? status?.lastState?.terminated
  return [
    [words.image, image],
    [words.waits, status?.state?.waiting?.message],
    [texts.common.restarts, status?.restartCount || undefined],
    [words.lastEnd, ended && words.ended(ended.reason ?? '', ended.exitCode ?? 0, momentText(ended.finishedAt ?? ''))],
    [texts.tabs.ports, ports?.map(({ containerPort, protocol }) => `${containerPort}/${protocol}`).join(', ')],
    [words.requests, listText(resources?.requests)],
    [words.limits, listText(resources?.limits)],
    [words.mounts, volumeMounts?.map(({ mountPath }) => mountPath).join(', ')],
  ]
}

function State({ state, ready }: ContainerStatus) {
  const word = state?.waiting?.reason ?? state?.terminated?.reason ?? (ready ? 'Running' : 'NotReady')
  return <Badge tone={toneOf(word)}>{word}</Badge>
}

export function Containers({ kind, object }: Subject) {
  const spec = isAmong([pods, replicaSets, ...workloadKinds], kind) && podSpecOf(object)
  if (!spec) return null
  const statuses = containerStatusesOf(object as Pod)
  return (
    <Card title={words.title}>
      {[...(spec.initContainers ?? []), ...(spec.containers ?? [])].map((container) => {
        const status = statuses.find(({ name }) => name === container.name)
        return (
          <div key={container.name} class="container">
            <h3 class="row">
              {container.name} {status && <State {...status} />}
            </h3>
            <Facts facts={factsOf(container, status)} />
          </div>
        )
      })}
    </Card>
  )
}
