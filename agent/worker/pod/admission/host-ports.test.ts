import { expect, test } from 'bun:test'
import type { ContainerPort, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { HostPorts } from './host-ports.ts'

const pod = (uid: string, port: Partial<ContainerPort>): Pod => ({
  metadata: { uid },
  spec: { containers: [{ name: 'a', ports: [{ containerPort: 80, ...port }] }] },
})

test('a port of the node has one pod at a time', () => {
  const ports = new HostPorts()
  const [first, second] = [pod('1', { hostPort: 8080 }), pod('2', { hostPort: 8080, hostIP: '127.0.0.1' })]
  expect([ports.take(first), ports.take(first), ports.take(second)]).toEqual([true, true, false])
  expect(ports.take(pod('3', { hostPort: 8080, protocol: 'UDP' }))).toBe(true)
  expect([ports.take(pod('4', {})), ports.take(pod('5', {}))]).toEqual([true, true])
  ports.give('1')
  expect(ports.take(second)).toBe(true)
  expect(ports.take(pod('6', { hostPort: 8080, hostIP: '127.0.0.2' }))).toBe(true)
  expect(ports.take(first)).toBe(false)
})
