import { setTimeout as sleep } from 'node:timers/promises'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { Progress } from '../model/rpc.ts'
import type { StoredProject } from './stored-project.ts'

/** The node reserves a port for 30 s after a host program, such as Docker, has closed it. */
const maxWaitMs = 35_000
const checkIntervalMs = 2000

/** Throws AdminRefusal if the node keeps refusing a published port of these pods. */
export async function* awaitPorts(
  project: StoredProject,
  pods: Pod[],
  nodeWarnings: () => Promise<readonly Warning[]>,
): AsyncGenerator<Progress> {
  const publishing = pods.filter(({ spec }) => spec!.containers[0]!.ports?.length)
  if (publishing.length === 0) return
  const deadlineMs = performance.now() + Math.min(project.timeoutMs, maxWaitMs)
  for (let isFirst = true; ; isFirst = false) {
    const warnings = await nodeWarnings()
    const refusals = publishing.map((pod) => refusalOf(project, pod, warnings))
    const reasons = refusals.filter(Boolean).join('; ')
    if (!reasons) return
    if (performance.now() >= deadlineMs)
      throw new AdminRefusal(`the services have started, but a port was refused: ${reasons}`)
    if (isFirst) yield { subject: project.namespace, message: `waiting for a port: ${reasons}` }
    await sleep(checkIntervalMs, undefined, { signal: project.signal })
  }
}

function refusalOf(project: StoredProject, { metadata }: Pod, warnings: readonly Warning[]): string | undefined {
  const key = `pod/${project.namespace}/${metadata!.name}`
  return warnings.find(({ code, subject }) => code === 'port-refused' && subject === key)?.text
}
