import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ingresses } from '../../../../api/schema/generated/resources.ts'
import { untilEqual } from '../../../../test/lab/until.ts'
import { programDirectory, proxyDirectory } from './haproxy/paths.ts'
import { newestProcess } from './haproxy/processes.ts'
import { ProxyLab } from './test/proxy-lab.ts'

let lab: ProxyLab
let program: string
let socket: Awaited<ReturnType<ProxyLab['webSocket']>>

const untilReported = (...changes: boolean[]): Promise<void> =>
  untilEqual('whether the proxy serves', async () => lab.serving, changes)

async function signalProxy(signal: NodeJS.Signals): Promise<void> {
  lab.serving.length = 0
  process.kill((await newestProcess(program, proxyDirectory(lab.options.directory.run)))!.pid, signal)
}

beforeAll(async () => {
  lab = new ProxyLab()
  await lab.open()
  program = programDirectory(lab.options.directory.network)
  await lab.ingress('shop')
  await untilEqual('whether the proxy serves', async () => lab.serving.at(-1), true)
  socket = await lab.webSocket('shop.test')
})

afterAll(() => lab.close())

test('a new agent keeps the process, and corrects the endpoints that have changed meanwhile', async () => {
  const [one, other, third] = ['one', 'other', 'third'].map((name) => lab.pod(name)) as [string, string, string]
  const answering = async () => new Set([await lab.who('http://shop.test/'), await lab.who('http://shop.test/')])
  lab.setEndpoints('default/one', [one, other])
  await lab.answers('other', 'http://shop.test/')
  lab.setEndpoints('default/one', [other])
  await untilEqual('the pods', answering, new Set(['other']))
  await lab.watch.stop()
  lab.setEndpoints('default/one', [one, third])
  lab.serving.length = 0
  lab.startAgent()
  await untilReported(true)
  expect([await answering(), lab.watch.proxy!.reloads]).toEqual([new Set(['one', 'third']), 0])
  lab.setEndpoints('default/one', [one])
  await untilEqual('the pods', answering, new Set(['one']))
  expect([await socket.echoes(), lab.complaints]).toEqual([true, []])
})

test('a new agent with a new HAProxy, and later reloads, withdraw nothing and keep a WebSocket', async () => {
  await lab.watch.stop()
  rmSync(join(program, readdirSync(program).find((name) => name.startsWith('complete-'))!))
  lab.serving.length = 0
  lab.startAgent()
  await untilReported(true)
  expect(lab.watch.proxy!.reloads).toBe(1)
  await lab.ingress('second')
  await lab.ingress('third')
  await untilReported(true)
  expect([await socket.echoes(), lab.complaints]).toEqual([true, []])
})

test('a stopped proxy is withdrawn, replaced and reported, and a retired one keeps its WebSocket', async () => {
  await signalProxy('SIGSTOP')
  await untilReported(false, true)
  expect([await lab.who('http://shop.test/'), await socket.echoes()]).toEqual(['one', true])
  expect(lab.watch.proxy!.warnings.map(({ code }) => code)).toEqual(['ingress-proxy-hung'])
})

test('a proxy that hangs while the agent is down is replaced too', async () => {
  await lab.watch.stop()
  await signalProxy('SIGSTOP')
  lab.startAgent()
  await untilReported(false, true)
  expect([await lab.who('http://shop.test/'), await socket.echoes()]).toEqual(['one', true])
})

test('a proxy that has exited, or has no routes, is withdrawn', async () => {
  await signalProxy('SIGKILL')
  await untilEqual('whether the proxy serves', async () => lab.serving.slice(-2), [false, true])
  for (const name of ['shop', 'second', 'third']) await lab.client.resource(ingresses, 'default').delete(name)
  await untilEqual('whether the proxy serves', async () => lab.serving.at(-1), false)
})
