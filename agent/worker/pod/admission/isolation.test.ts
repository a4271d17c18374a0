import { expect, test } from 'bun:test'
import type { PodSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { testPod } from '../test/model.ts'
import { checkIsolation, failsWhenRejected, type IsolationSupport, requestsSelinux } from './isolation.ts'

const check = (spec: Partial<PodSpec>, offer: Partial<IsolationSupport> = {}) => {
  try {
    checkIsolation(testPod(spec), { supplementalGroupsPolicy: false, userNamespaces: false, sysctls: [], ...offer })
    return 'taken'
  } catch (error) {
    return (error as Error).message
  }
}
const sysctl = (name: string, spec: Partial<PodSpec> = {}, sysctls: string[] = []) =>
  check({ ...spec, securityContext: { sysctls: [{ name, value: '1' }] } }, { sysctls })

test('strict groups, where the runtime has them', () => {
  const spec = { securityContext: { supplementalGroupsPolicy: 'Strict' } }
  expect([check(spec), check(spec, { supplementalGroupsPolicy: true })]).toEqual([
    expect.stringContaining('not supported in this node'),
    'taken',
  ])
  expect(check({ os: { name: 'linux' } })).toBe('taken')
  expect(check({ os: { name: 'windows' } })).toContain("doesn't match node OS")
  expect(check({ hostUsers: true, securityContext: { supplementalGroupsPolicy: 'Merge' } })).toBe('taken')
})

test('a pod fails that the node does not take, unless another would be made in its place at once', () => {
  const owned = (kind?: string, phase = 'Pending') => {
    const owner = { apiVersion: 'apps/v1', kind: kind ?? '', name: 'o', uid: 'u', controller: true }
    return failsWhenRejected({ metadata: { ownerReferences: kind === undefined ? [] : [owner] }, status: { phase } })
  }
  expect([owned(), owned('StatefulSet')]).toEqual([true, true])
  expect([owned('ReplicaSet'), owned('DaemonSet'), owned('Job'), owned(undefined, 'Running')]).toEqual([
    false,
    false,
    false,
    false,
  ])
})

test('who asks for SELinux is found, also in a container', () => {
  const seLinuxOptions = { level: 's0:c1' }
  const container = { name: 'a', securityContext: { seLinuxOptions } }
  expect(
    [{}, { securityContext: { seLinuxOptions } }, { containers: [container] }].map((spec) =>
      requestsSelinux(testPod(spec)),
    ),
  ).toEqual([false, true, true])
})

test("sysctls that are the pod's own, however they are written", () => {
  expect(sysctl('net.ipv4.tcp_syncookies')).toBe('taken')
  expect(sysctl('net/ipv4/tcp_syncookies')).toBe('taken')
  expect(sysctl('net/ipv4/tcp_syncookies', { hostNetwork: true })).toContain('not allowed with host Net enabled')
  expect(sysctl('kernel.shm_rmid_forced', { hostNetwork: true })).toBe('taken')
  expect(sysctl('kernel.shm_rmid_forced', { hostIPC: true })).toContain('not allowed with host IPC enabled')
  expect(sysctl('vm/swappiness')).toBe('forbidden sysctl: "vm.swappiness" not allowlisted')
})

test('others that the node allows, unless they are those of the machine', () => {
  expect(sysctl('net.core.somaxconn')).toBe('forbidden sysctl: "net.core.somaxconn" not allowlisted')
  expect(sysctl('net.core.somaxconn', {}, ['net.core.somaxconn'])).toBe('taken')
  expect(sysctl('net/ipv4/ip_forward', {}, ['net.ipv4.*'])).toBe('taken')
  expect(sysctl('net.core.somaxconn', {}, ['net.core', 'kernel.*'])).toContain('not allowlisted')
  expect(sysctl('kernel.sem', { hostIPC: true }, ['kernel.sem'])).toContain('not allowed with host IPC enabled')
  expect(sysctl('kernel.pid_max', {}, ['kernel.*'])).toContain('not allowlisted')
})
