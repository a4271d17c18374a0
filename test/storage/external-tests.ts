import { setTimeout } from 'node:timers/promises'
import { type ReplicatedVolume, volumeDriver } from '../../api/object/volume-kind.ts'
import { excusedPattern } from '../conformance/groups.ts'
import type { TestChoice } from '../conformance/run.ts'
import type { Server } from '../lab/server.ts'

/** What Kubernetes' tests are told about a driver. */
export interface TestDriver {
  name: string
  className: string
  minimumSize: string
  capabilities: string[]
  /** Of the PVCs of most tests. The default is ReadWriteOnce. */
  accessModes?: string[]
}

export const commonCapabilities = [
  'persistence',
  'fsGroup',
  'exec',
  'multipods',
  'controllerExpansion',
  'onlineExpansion',
  'offlineExpansion',
]

export const replicatedDriver = (className: string): TestDriver => ({
  name: volumeDriver,
  className,
  minimumSize: '256Mi',
  capabilities: [...commonCapabilities, 'singleNodeVolume', 'readWriteOncePod', 'snapshotDataSource', 'pvcDataSource'],
})

/** Returns the flags for Kubernetes' tests. */
export async function writeTestDriver(path: string, driver: TestDriver): Promise<string[]> {
  const definition = {
    StorageClass: { FromExistingClassName: driver.className },
    SnapshotClass: { FromName: driver.capabilities.includes('snapshotDataSource') },
    DriverInfo: {
      Name: driver.name,
      SupportedSizeRange: { Min: driver.minimumSize },
      SupportedMountOption: { noatime: {} },
      RequiredAccessModes: driver.accessModes,
      Capabilities: Object.fromEntries(driver.capabilities.map((name) => [name, true])),
    },
  }
  await Bun.write(path, JSON.stringify(definition))
  return [`--storage.testdriver=${path}`]
}

export function externalTests(className: string, pattern = ''): TestChoice {
  return {
    name: `external-${className}`,
    focus: `External.Storage.*(${pattern})`,
    skip: excusedPattern,
    // The others need SSH to the nodes, SELinux, Windows, or programs that are not built here.
    labels: '!Serial && !Disruptive && !Alpha && Feature: isSubsetOf {VolumeSnapshotDataSource}',
    processes: 4,
  }
}

/** Purges deleted volumes until the signal comes. The tests create about a hundred, and each is allocated in full. */
export async function emptyTrash(server: Pick<Server, 'kubectl' | 'ask'>, signal: AbortSignal): Promise<void> {
  while (await setTimeout(15_000, true, { signal }).catch(() => false)) {
    // The kind is not served before the first PVC.
    const listed = await server.kubectl(['get', 'volumes', '-o', 'json']).catch(() => '{"items":[]}')
    for (const { metadata, status } of JSON.parse(listed).items as ReplicatedVolume[]) {
      if (!status.trashedAt || status.purged || status.snapshots?.length) continue
      await server.ask('volumes', 'purge', metadata!.name!).catch((error) => console.log(String(error)))
    }
  }
}
