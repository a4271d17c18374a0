/** Collects the errors that keep this server's protected pods down. */

import { readdirSync, readFileSync } from 'node:fs'
import type { Client } from '../../../../../api/client/client.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { type VolumeRecord, volumeRecordPrefix } from '../../../../../api/object/volume-kind.ts'
import { nodes, persistentvolumeclaims, pods } from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { keyOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import type { RunningNode } from '../../../../framework/feature.ts'
import type { PodGates } from '../../../../framework/state/pod-gates.ts'
import type { OwnSiteLog } from '../../../../framework/state/site-logs.ts'
import { servedVolumeOf } from '../../../../worker/model/static-pod.ts'
import type { HolderReports } from '../../../data/volumes/index.ts'
import { guardedPod, isPinned } from '../guarded-pods.ts'
import type { PodFacts } from './decisions.ts'

export interface PodSources {
  assignment: { nodeName: string }
  localApi: Pick<LocalApi, 'registry'>
  running: Pick<RunningNode, 'inactive'>
  podGates: PodGates
  holderReports: HolderReports
}

export async function readPods(
  node: PodSources,
  client: Client,
  { records, status }: OwnSiteLog,
  hasContainer: (uid: string) => boolean,
  resetsHost: boolean,
): Promise<PodFacts[]> {
  const { nodeName } = node.assignment
  const view = node.localApi.registry.view()
  const volumesOf = (pod: Pod): string[] =>
    claimNamesOf(pod)
      .map(
        (name) => view.get(persistentvolumeclaims, namespaceOf(pod), name)?.object as PersistentVolumeClaim | undefined,
      )
      .flatMap((claim) => claim?.spec?.volumeName ?? [])
      .concat(servedVolumeOf(pod) ?? [])
      .filter((name) => records.get<VolumeRecord>(volumeRecordPrefix + name)?.value.status.primary === nodeName)
  const isProtected = (pod: Pod): boolean =>
    !isFinished(pod) &&
    (volumesOf(pod).length > 0 ? !isPinned(pod, view) : Boolean(guardedPod(pod, '', status.site, view)))
  const outage = await runtimeOutage(node, client)
  const local = node.podGates.worker?.localPods() ?? []
  const listing = { resourceVersion: '0', fieldSelector: `spec.nodeName=${nodeName}` }
  const own = outage ? (await client.resource(pods).list(listing)).items : local.flatMap(({ pod }) => pod ?? [])
  const factsOf = async (pod: Pod): Promise<PodFacts> => {
    const uid = uidOf(pod)
    const known = local.find((one) => one.uid === uid)
    // A pod with a sandbox counts as running, so that crashes and image pulls are no faults.
    const isRunning = outage ? hasContainer(uid) : known?.isRunning === true
    // A holder that is still starting has no report.
    const asked = isRunning ? [] : volumesOf(pod).map((name) => node.holderReports.ask(nodeName, name).catch(() => []))
    const volumeError = (await Promise.all(asked)).flat().find(({ missing }) => missing)?.error
    // The spec of any pod can break its sandbox, and must not reboot the server.
    const sandboxError = resetsHost ? undefined : known?.sandboxError
    return { uid, name: keyOf(pod), isRunning, runtimeError: outage ?? sandboxError, volumeError }
  }
  return Promise.all(own.filter(isProtected).map(factsOf))
}

/** Why no pod can start. A feature that is still starting has not failed, and the Node's condition is then outdated. */
async function runtimeOutage(
  { running: { inactive }, assignment }: PodSources,
  client: Client,
): Promise<string | undefined> {
  const absent = inactive.find(({ name }) => name === 'runtime')
  if (absent) {
    const failed = inactive.find(({ name, state }) => name === (absent.cause ?? absent.name) && state === 'failed')
    return failed && `the feature ${failed.name} is not running: ${failed.message}`
  }
  const { status } = await client.resource(nodes).get(assignment.nodeName, { resourceVersion: '0' })
  return status?.conditions?.find(({ type, reason }) => type === 'Ready' && reason === 'KubeletNotReady')?.message
}

/** Whether the pod has a process besides that of its sandbox. It asks the kernel, because pods outlive their runtime. */
export function hasContainer(uid: string): boolean {
  const isOfPod = (pid: string): boolean => {
    try {
      // systemd's slices have underscores instead of dashes.
      return readFileSync(`/proc/${pid}/cgroup`, 'latin1').replaceAll('_', '-').includes(`pod${uid}`)
    } catch {
      // The process has exited.
      return false
    }
  }
  return readdirSync('/proc').filter((name) => Number(name) > 0 && isOfPod(name)).length > 1
}
