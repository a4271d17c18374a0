import { createInformer } from '../../../../api/client/reflector.ts'
import { createWorkQueue } from '../../../../api/client/work-queue.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import {
  csidrivers,
  csinodes,
  nodes,
  persistentvolumeclaims,
  volumeattachments,
} from '../../../../api/schema/generated/resources.ts'
import type { PluginHandler } from '../../plugin/plugin-registry.ts'
import type { DriverOptions } from '../driver/driver-options.ts'
import { Attachments, lacksStatus } from './attachments.ts'
import { CsiVolumes } from './csi-volumes.ts'
import { isNodeResizePending } from './expansion.ts'
import { NodeDrivers } from './node-drivers.ts'
import { MountRecords } from './records.ts'

export interface Csi {
  volumes: CsiVolumes
  register: PluginHandler
  stop(): Promise<void>
}

/**
 * Starts the node side of the Container Storage Interface.
 * @param wake makes a pod sync its volumes again
 */
export function startCsi(options: DriverOptions, wake: (uid: string) => void): Csi {
  const { client, nodeName, log, directory } = options
  const records = new MountRecords(directory, (file) =>
    log.error("the record of a pod's CSI mounts cannot be read", { file }),
  )
  const drivers = new NodeDrivers(client, nodeName)
  const attachments = new Attachments(options, records)
  const volumes = new CsiVolumes({ ...options, records, drivers, attachments })
  const wakeWaiting = () => {
    for (const { uid, isReady } of records.all()) if (!isReady) wake(uid)
  }
  const announcements = createWorkQueue({
    log,
    concurrency: 4,
    maxDelayMs: 30_000,
    async work(name) {
      await drivers.announce(name)
      await attachments.report()
      const seconds = settings.get(name)?.spec.nodeAllocatableUpdatePeriodSeconds
      if (seconds && drivers.names.includes(name)) announcements.addAfter(name, Math.min(seconds, 86_400) * 1000)
    },
  })
  const announceAll = () => {
    for (const name of drivers.names) announcements.add(name)
  }
  /** Calls `changed` when an object is added or deleted, or its `essence` changes. */
  const follow = <T extends KubernetesObject>(
    ref: ResourceRef<T>,
    essence: (object: T) => unknown,
    changed: (object: T) => void,
    name?: string,
  ) => {
    const informer = createInformer(client, ref, { log, fieldSelector: name && `metadata.name=${name}` })
    const updated = (before: T, now: T) => Bun.deepEquals(essence(before), essence(now)) || changed(now)
    informer.addHandler({ added: changed, deleted: changed, updated })
    return informer
  }
  const settingsChanged = ({ metadata }: KubernetesObject) => {
    if (drivers.names.includes(metadata!.name!)) announcements.add(metadata!.name!)
    wakeWaiting()
  }
  const claimChanged = ({ metadata }: KubernetesObject) => {
    for (const { pod, claim } of volumes.mounted) if (claim?.metadata?.uid === metadata!.uid) wake(pod.metadata!.uid!)
  }
  const settings = follow(csidrivers, ({ spec }) => spec, settingsChanged)
  const informers = [
    settings,
    // The CSINode is deleted with its Node, and a re-created Node lists no drivers.
    follow(csinodes, ({ metadata }) => metadata!.uid, announceAll, nodeName),
    follow(nodes, (node) => [node.status?.volumesAttached, lacksStatus(node)], wakeWaiting, nodeName),
    follow(
      volumeattachments,
      ({ status }) => status?.attachError?.errorCode,
      ({ spec }) => spec.nodeName === nodeName && wakeWaiting(),
    ),
    follow(persistentvolumeclaims, (claim) => [isNodeResizePending(claim), claim.status?.capacity], claimChanged),
  ]
  return {
    volumes,
    async register(plugin) {
      await drivers.add(plugin)
      announcements.add(plugin.name)
      volumes.unstageLeft()
      for (const { uid, driver } of records.all()) if (driver === plugin.name) wake(uid)
      return () => {
        drivers.remove(plugin)
        announcements.add(plugin.name)
      }
    },
    async stop() {
      for (const informer of informers) informer.stop()
      await Promise.all([announcements.stop(), volumes.stop()])
    },
  }
}
