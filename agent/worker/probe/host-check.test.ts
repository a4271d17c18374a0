import { expect, test } from 'bun:test'
import type { PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { failureOf } from '../../../test/lab/failure.ts'
import { runHook } from '../pod/lifecycle-hook.ts'
import { runProbe } from './handler.ts'
import { checkedHost } from './host-check.ts'

const podOf = (spec: Partial<PodSpec> = {}) => ({ metadata: { name: 'p' }, spec: { containers: [], ...spec } })

test.each(['127.0.0.2', '0.0.0.0', '169.254.1.1', '::1', '::ffff:127.0.0.1', 'fe80::1'])(
  '%s is refused',
  async (host) => {
    expect(await failureOf(checkedHost(podOf(), host, 80))).toMatchObject({
      message: expect.stringContaining('is the node itself'),
    })
  },
)

test('other pods and Services are allowed', async () => {
  for (const host of ['10.42.3.7', '10.43.0.7']) expect(await checkedHost(podOf(), host, 80)).toBe(host)
})

test("probes and hooks reach the node's own sockets only for a pod in the host's network", async () => {
  let requests = 0
  await using server = Bun.serve({ hostname: '127.0.0.1', port: 0, fetch: () => new Response(`${++requests}`) })
  const container = { name: 'c' }
  const place = { containerId: 'c', podIP: '10.42.0.2', timeoutMs: 60_000 }
  const results = async (spec: Partial<PodSpec>, host: string) => {
    const [pod, action] = [podOf(spec), { host, port: server.port! }]
    const probe = async (handler: object) =>
      (await runProbe({} as never, handler, { pod, container, ...place }, 60_000)).result === 'success'
    const hook = await runHook({} as never, pod, container, { httpGet: action }, place).then(
      () => true,
      () => false,
    )
    return [await probe({ httpGet: action }), await probe({ tcpSocket: action }), hook]
  }
  for (const host of ['127.0.0.1', 'localhost']) expect(await results({}, host)).toEqual([false, false, false])
  expect(requests).toBe(0)
  expect(await results({ hostNetwork: true }, '127.0.0.1')).toEqual([true, true, true])
})
