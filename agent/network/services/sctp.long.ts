/** Whole associations through the rules, by usrsctp, which needs no SCTP of the kernel: apt-get install libusrsctp-examples. */
import { expect, test } from 'bun:test'
import { existsSync } from 'node:fs'
import { until } from '../../../test/lab/until.ts'
import { client, endpoints, facts, podA, podB, serve, useServiceLab } from '../test/service-lab.ts'
import { serviceFrontends } from './service-frontends.ts'

const programs = '/usr/lib/usrsctp'

useServiceLab()

test('SCTP gets to a pod by ClusterIP, NodePort and the address of a load balancer', async () => {
  expect(existsSync(programs), 'apt-get install libusrsctp-examples').toBe(true)
  const spec = {
    type: 'LoadBalancer',
    clusterIP: '10.43.0.7',
    ports: [{ protocol: 'SCTP', port: 3868, nodePort: 30868 }],
  }
  const status = { loadBalancer: { ingress: [{ ip: '192.168.10.240' }] } }
  const slice = {
    addressType: 'IPv4',
    ports: [{ protocol: 'SCTP', port: 7 }],
    endpoints: [{ addresses: [endpoints.a.address] }],
  }
  await serve(...serviceFrontends({ spec, status }, [slice], facts))
  const echo = Bun.spawn(['nsenter', `--net=/run/netns/${podA.name}`, `${programs}/echo_server`], { stdout: 'ignore' })
  try {
    for (const [from, to] of [
      [podB, '10.43.0.7 3868'],
      [client, '192.168.9.1 30868'],
      [client, '192.168.10.240 3868'],
    ] as const)
      await until(to, async () =>
        (await from.run(`(echo hello; sleep 2) | timeout 20 ${programs}/client ${to}`)).output.includes('hello'),
      )
  } finally {
    echo.kill()
  }
}, 400_000)
