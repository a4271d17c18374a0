import { volumeDriver } from '../../api/object/volume-kind.ts'
import { excusedPattern } from '../conformance/groups.ts'
import type { TestChoice } from '../conformance/run.ts'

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
