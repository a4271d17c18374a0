import { useState } from 'preact/hooks'
import type { Pod, ServicePort } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { ForwardLink } from '../../model/protocol.ts'
import { requestNode } from '../cluster/request.ts'
import { isRunning, type Subject, usePodsOf } from '../cluster/subject.ts'
import { useAttempt, useResponse } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Button, Choice, Count, Form } from '../widget/controls.tsx'
import { Card, Empty, Failure } from '../widget/layout.tsx'

const words = texts.ports
const isOnLoopback = ['127.0.0.1', 'localhost', '[::1]'].includes(location.hostname)

/** The Service's target port, or else the pod's first port. */
function likelyPort({ object }: Subject, pod?: Pod): number {
  const target = (object.spec?.ports as ServicePort[] | undefined)?.[0]?.targetPort
  if (typeof target === 'number') return target
  const ports = pod?.spec?.containers?.flatMap((container) => container.ports ?? []) ?? []
  return ports.find(({ name }) => target === undefined || name === target)?.containerPort ?? 80
}

export function Ports(subject: Subject) {
  const list = usePodsOf(subject)
  const running = list.pods.filter(isRunning)
  const [wanted, choose] = useState('')
  const [typed, setTyped] = useState<string>()
  const { isBusy, error, attempt } = useAttempt()
  const { value: links = [] } = useResponse(() => requestNode<ForwardLink[]>('/forwards'), [isBusy])
  const pod = running.find(({ metadata }) => metadata.name === wanted) ?? running[0]
  const port = typed ?? String(likelyPort(subject, pod))
  const body = { namespace: pod?.metadata.namespace, pod: pod?.metadata.name, port: Number(port) }
  return (
    <>
      <Card title={words.title}>
        {pod ? (
          <Form class="row" submit={() => attempt(() => requestNode('/forwards', { body }))}>
            <Choice
              label={words.pod}
              options={running.map(({ metadata }) => metadata.name!)}
              value={body.pod!}
              set={choose}
            />
            <Count label={words.port} min={1} max={65_535} value={port} set={setTyped} />
            <Button look="primary" isBusy={isBusy}>
              {words.forward}
            </Button>
          </Form>
        ) : (
          <Empty isLoading={list.isLoading}>{texts.object.noneRuns}</Empty>
        )}
      </Card>
      <Failure error={error ?? list.error} />
      {links.length > 0 && (
        <Card title={words.open}>
          <ul class="list">
            {links.map(({ ownPort, path, ...target }) => (
              <li key={ownPort}>
                <div class="row">
                  <a href={`//${location.hostname}:${ownPort}${path}`} target="_blank" rel="noopener noreferrer">
                    {words.link(`${target.namespace}/${target.pod}`, target.port)}
                  </a>
                  <span class="last">
                    <Button act={() => attempt(() => requestNode(`/forwards/${ownPort}`, { method: 'DELETE' }))}>
                      {words.stop}
                    </Button>
                  </span>
                </div>
                <small>{isOnLoopback ? words.bySsh(ownPort) : words.onPort(ownPort)}</small>
              </li>
            ))}
          </ul>
        </Card>
      )}
    </>
  )
}
