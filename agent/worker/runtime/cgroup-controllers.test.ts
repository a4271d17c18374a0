import { expect, test } from 'bun:test'
import { containerResources } from '../container-config/configuration.ts'
import {
  type CgroupControllerInfo,
  missingControllers,
  readCgroupControllerInfo,
  withoutMemorySettings,
} from './cgroup-controllers.ts'

const available = ['cpuset', 'cpu', 'io', 'pids']
const raspberryPiFile = '/boot/firmware/cmdline.txt'

test('the machine that runs the container tests lacks no controller', () => {
  expect(missingControllers(readCgroupControllerInfo())).toEqual([])
})

test.each<[string, Omit<CgroupControllerInfo, 'available'>, string]>([
  [
    'Raspberry Pi OS as it comes',
    { kernelCommandLine: 'reboot=w cgroup_disable=memory rootwait\n', raspberryPiFile },
    'add cgroup_enable=memory to the end of the single line in /boot/firmware/cmdline.txt',
  ],
  [
    'a Raspberry Pi whose kernel does not know the parameter',
    { kernelCommandLine: 'cgroup_disable=memory rootwait cgroup_enable=memory\n', raspberryPiFile },
    'upgrade it',
  ],
  [
    'a Raspberry Pi that boots with cgroup version 1',
    { kernelCommandLine: 'cgroup_enable=memory systemd.unified_cgroup_hierarchy=0\n', raspberryPiFile },
    'remove systemd.unified_cgroup_hierarchy=0 from /boot/firmware/cmdline.txt',
  ],
  ['a PC', { kernelCommandLine: 'ro cgroup_disable=hugetlb,memory\n' }, 'remove cgroup_disable=hugetlb,memory from'],
  ['a container', { kernelCommandLine: 'ro cgroup_disable=hugetlb\n' }, 'delegate'],
])('the remedy for a missing memory controller: %s', (_, facts, remedy) => {
  expect(missingControllers({ ...facts, available })).toMatchObject([
    { name: 'memory', remedy: expect.stringContaining(remedy) },
  ])
})

test('without the memory controller a container keeps its CPU limit and asks for nothing of memory', () => {
  const container = { name: 'main', resources: { limits: { cpu: '200m', memory: '64Mi' } } }
  const node = { memoryCapacityBytes: 2 ** 30, cgroupVersion: 2, limitsSwap: true } as const
  const asked = containerResources({ metadata: {}, spec: { containers: [container] } }, container, node)
  expect(asked.unified).toHaveProperty(['memory.oom.group'])
  expect(withoutMemorySettings(asked)).toEqual({
    ...asked,
    cpuQuota: 20_000n,
    memoryLimitInBytes: 0n,
    memorySwapLimitInBytes: 0n,
    unified: {},
  })
})
