import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../../../../test/lab/until.ts'
import { fenceOf } from '../../../../worker/volume/local-path/conversion.ts'
import { releaseForgottenFolders } from './forgotten.ts'

const volumes = mkdtempSync(join(tmpdir(), 'skein-forgotten-'))
afterAll(() => rmSync(volumes, { recursive: true }))

test('a forgotten conversion releases its folder, unless its image may have newer data', async () => {
  const names = ['populated', 'running', 'forgotten']
  const images = names.map((name) => {
    mkdirSync(join(volumes, name))
    writeFileSync(fenceOf(join(volumes, name)), '')
    const term = name === 'populated' ? { epoch: 1, primary: 's1' } : undefined
    return { record: { volume: name, claim: { namespace: 'shop', name }, term } }
  })
  const retried: string[] = []
  const volumeUsers = { retryMounts: (_: string, name: string) => retried.push(name) }
  const context = { images: { list: () => images }, volume() {}, node: { directory: { volumes }, volumeUsers } }
  const client = { resource: () => ({ get: async (name: string) => (name === 'running' ? {} : undefined) }) }
  const fenced = () => names.filter((name) => existsSync(fenceOf(join(volumes, name))))

  const plugin = releaseForgottenFolders(context as never, client as never)
  await until('the pods are woken', () => retried.includes('forgotten'))
  expect(fenced()).toEqual(['populated', 'running'])
  await plugin.releaseOrphan!(images[0] as never)
  await until('the pods are woken', () => retried.includes('populated'))
  expect(fenced()).toEqual(['running'])
  await plugin.stop!()
})
