import { setTimeout } from 'node:timers/promises'
import { type ReplicatedVolume, volumeDriver } from '../../api/object/volume-kind.ts'
import { excusedPattern } from '../conformance/groups.ts'
import type { TestChoice } from '../conformance/run.ts'
import type { Server } from '../lab/server.ts'

const capabilities = [
  'persistence',
  'fsGroup',
  'exec',
  'multipods',
  'singleNodeVolume',
  'readWriteOncePod',
  'snapshotDataSource',
  'pvcDataSource',
  'controllerExpansion',
  'onlineExpansion',
  'offlineExpansion',
]

/** Describes the class to Kubernetes' tests, and returns their flags. */
export async function writeTestDriver(path: string, className: string): Promise<string[]> {
  const driver = {
    StorageClass: { FromExistingClassName: className },
    SnapshotClass: { FromName: true },
    DriverInfo: {
      Name: volumeDriver,
      SupportedSizeRange: { Min: '256Mi' },
      SupportedMountOption: { noatime: {} },
      Capabilities: Object.fromEntries(capabilities.map((name) => [name, true])),
    },
  }
  await Bun.write(path, JSON.stringify(driver))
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
