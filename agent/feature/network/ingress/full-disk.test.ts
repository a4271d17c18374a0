import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { output, run } from '../../../../test/lab/command.ts'
import { until, untilEqual } from '../../../../test/lab/until.ts'
import { programDirectory } from './haproxy/paths.ts'
import { endProxy } from './haproxy/processes.ts'
import { ProxyLab } from './test/proxy-lab.ts'

let lab: ProxyLab
let disk: string
let admitted: unknown[] | undefined

beforeAll(async () => {
  lab = new ProxyLab()
  await lab.open()
  disk = lab.options.directory.network
  await output(['mount', '-t', 'tmpfs', '-o', 'size=40m', 'tmpfs', disk])
  lab.options.network.admit = (_, rules) => {
    admitted = rules.map(({ port }) => port)
  }
  await lab.ingress('shop')
})

afterAll(async () => {
  await lab.watch.stop()
  await endProxy(programDirectory(disk))
  await run(['umount', '--lazy', disk])
  await lab.close()
})

async function restartOnFullDisk(): Promise<void> {
  await lab.watch.stop()
  await run(['cp', '/dev/zero', join(disk, 'filler')])
  admitted = undefined
  lab.startAgent()
}

test('an agent that restarts on a full disk serves new routes', async () => {
  await restartOnFullDisk()
  await lab.ingress('new')
  await lab.answers('one', 'http://new.test/')
  expect(lab.complaints).toEqual([])
})

test('if a new HAProxy cannot be unpacked, the ports stay open for as long as the old one runs', async () => {
  const program = programDirectory(disk)
  rmSync(join(program, readdirSync(program).find((name) => name.startsWith('complete-'))!))
  await restartOnFullDisk()
  await until('the failure is reported', () => Boolean(lab.watch.proxy?.warnings.length))
  expect(admitted).toEqual([80, 443])
  expect(await lab.who('http://shop.test/')).toBe('one')
  expect(lab.watch.proxy!.overview()[0]!.problems.join()).toMatch(/node-1.*ENOSPC/)
  await lab.watch.stop()
  expect(readdirSync(program)).toEqual([])
  await endProxy(program)
  // Its exit frees space, so the next start needs another reason to fail.
  lab.options.payload = undefined
  lab.startAgent()
  await untilEqual('the open ports', async () => admitted, [])
})
