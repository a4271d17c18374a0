import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../../test/lab/until.ts'
import { Registration } from '../runtime/generated/plugin/registration_pb.ts'
import { testLogger } from '../test/node.ts'
import { serveSocket } from '../test/socket-server.ts'
import { cleanKubeletDirectory, KubeletDirectory } from './kubelet-directory.ts'
import { PluginRegistry } from './plugin-registry.ts'

const scratch = mkdtempSync(join(tmpdir(), 'skein-plugins-'))
afterAll(() => rmSync(scratch, { recursive: true }))
const fresh = () => mkdtempSync(join(scratch, 'n'))

test('a plugin is found, refused with the reason, asked again, and given up when its socket goes', async () => {
  // Longer than the address of a socket can be.
  const directory = new KubeletDirectory(join(fresh(), 'x'.repeat(100)), undefined)
  const registry = new PluginRegistry(directory, testLogger())
  const seen: string[] = []
  registry.handle('CSIPlugin', async ({ endpoint }) => {
    if (seen.length === 0) throw new Error('not yet')
    seen.push(endpoint)
    return () => void seen.push('gone')
  })
  registry.start()
  const stop = await serveSocket(join(scratch, 'a.sock'), (router) =>
    router.service(Registration, {
      getInfo: () => ({ type: 'CSIPlugin', name: 'a', endpoint: '/var/lib/kubelet/plugins/a/csi.sock' }),
      notifyRegistrationStatus({ pluginRegistered, error }) {
        seen.push(`${pluginRegistered} ${error}`)
        return {}
      },
    }),
  )
  const folder = join(directory.path, 'plugins_registry/below')
  mkdirSync(folder)
  renameSync(join(scratch, 'a.sock'), join(folder, 'a.sock'))
  await until('it is registered', () => seen.length === 3)
  rmSync(join(folder, 'a.sock'))
  await until('it is gone', () => seen.length === 4)
  const endpoint = join(directory.path, 'plugins/a/csi.sock')
  expect(seen).toEqual(['false RegisterPlugin error -- not yet', endpoint, 'true ', 'gone'])
  await Promise.all([registry.stop(), stop()])
})

test("the machine's folder is taken unless it is a kubelet's, and what drivers keep in it stays", () => {
  const [data, host] = [fresh(), join(fresh(), 'kubelet')]
  expect(new KubeletDirectory(data, host).onHost('/var/lib/kubelet/')).toBe(host)
  cleanKubeletDirectory(data)
  expect(existsSync(host)).toBe(false)
  const kept = new KubeletDirectory(data, host).onHost('/var/lib/kubelet/plugins/disk.img')
  writeFileSync(kept, 'data')
  mkdirSync(`${kept}.locks`)
  cleanKubeletDirectory(data)
  expect([existsSync(kept), existsSync(`${kept}.locks`)]).toEqual([true, true])

  writeFileSync(join(host, 'cpu_manager_state'), '{}')
  const other = fresh()
  const beside = new KubeletDirectory(other, host)
  expect(beside.onHost('/var/lib/kubelet/pods')).toBe(join(other, 'kubelet/pods'))
  for (const path of ['/var/lib/kubelet-2', '/var/lib/kubelet/seccomp']) expect(beside.onHost(path)).toBe(path)
})
