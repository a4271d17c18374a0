import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import {
  completed,
  fileServer,
  job,
  localPathVolume,
  object,
  service,
} from '../../agent/feature/applications/import/test/objects.ts'
import { runtimeSocketOf, stateDirectoryOf } from '../../agent/worker/runtime/state-directory.ts'
import { startTestServer, type TestServer } from '../kubectl/test-server.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

let lab: Lab
let server: Server
let source: TestServer

beforeAll(async () => {
  lab = await Lab.forTest('import')
  server = await lab.publicServer('s1', 1, { images: ['busybox'] })
  source = await startTestServer()
  await server.up(['--service-cidr', '10.96.0.0/16'])
}, 600_000)
afterAll(async () => {
  await source?.stop()
  await lab?.close()
}, 300_000)

test('an application moves in with its address, image and data, once its old container has stopped', async () => {
  const [data, move] = [join(server.directory, 'pvc-web_default_web'), join(server.directory, 'move')]
  await Bun.write(join(data, 'index.html'), 'rows')
  const input = manifest(
    object('v1', 'Node', 'old'),
    object('v1', 'Secret', 'default/large', { stringData: { text: 'x'.repeat(1_000_000) } }),
    ...localPathVolume('default/web', 'old', data),
    fileServer('default/web', 'old'),
    service('default/web', '10.43.7.7', 30777),
    job('default/migrate'),
  )
  expect(await source.kubectlWith({ input }, 'create', '--validate=false', '-f', '-')).toMatchObject({ code: 0 })
  await source.kubectl(
    'patch',
    'job/migrate',
    '--subresource=status',
    '--type=merge',
    '-p',
    JSON.stringify({ status: completed }),
  )

  // The node's own containerd stands in for the source's.
  const socket = runtimeSocketOf({}, stateDirectoryOf(join(server.dataDirectory, 'worker')))
  const access = ['--kubeconfig', await source.kubeconfig('admin', ['system:masters']), '--runtime-socket', socket]
  await untilEqual('the image', async () => (await server.ask('images', 'list')).includes('busybox'), true)
  await output([server.executable, 'import', 'save', move, ...access, '--data-dir', server.dataDirectory], {
    env: server.ownEnvironment,
  })
  await server.ask('images', 'remove', 'skein.local/busybox:1')

  const apply = (...flags: string[]) =>
    server.skein(['import', 'apply', move, ...flags, '--data-dir', server.dataDirectory])
  const hasWarning = async () => JSON.stringify(await server.status()).includes('import-unfinished')
  expect((await apply()).stderr).toContain('nothing was imported')
  {
    const script = 'mount --bind "$0" /mnt && echo mounted && exec cat'
    await using container = Bun.spawn(['unshare', '--mount', 'sh', '-c', script, data], { stdin: 'pipe' })
    await container.stdout.getReader().read()
    expect(await apply('--yes')).toMatchObject({
      exitCode: 1,
      stdout: expect.stringContaining(`(process ${container.pid})`),
    })
  }
  expect(await server.kubectl(['get', 'deployments,pv', '-o', 'name'])).toBe('')
  expect(await server.ask('import', 'status')).toContain('waiting for the volume default/web on s1')
  await untilEqual('the warning', hasWarning, true)
  expect(await server.kubectl(['get', '--raw', '/metrics'])).toMatch(/skein_import_pending_volumes\S+ 1/)
  await server.ask('import', 'abandon')
  await untilEqual('the warning', hasWarning, false)

  expect(await apply('--yes')).toMatchObject({ exitCode: 0 })
  const fromHost = async () =>
    (await server.host.run(['curl', '-s', '--noproxy', '*', '-m', '2', '51.10.0.1:30777'])).stdout
  await untilEqual('the node port', fromHost, 'rows')
  const fromPod = () =>
    server.kubectl(['exec', 'deployment/web', '--', 'timeout', '5', 'wget', '-qO-', '10.43.7.7']).catch(String)
  await untilEqual('the cluster IP', fromPod, 'rows')
  expect(await server.kubectl(['get', 'pods', '-o', 'name'])).not.toContain('migrate')
  expect(await server.kubectl(['get', 'job/migrate'])).toContain('Complete')
}, 600_000)
