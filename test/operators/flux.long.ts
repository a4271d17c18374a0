/** Flux's source and kustomize controllers, with their own manifests and a Git server in the lab. */

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { useEverySetting } from '../fixtures/every-setting.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'
import { OutsideHost } from '../outside/outside-host.ts'
import { copyInto, withoutCloudMetadata, writeProgramImage } from './images.ts'
import { addOns } from './programs.ts'

const controllers = ['source-controller', 'kustomize-controller']

let lab: Lab
let server: Server
let outside: OutsideHost

const kubectl = (...args: string[]) => server.kubectl(args)
const git = (...args: string[]) =>
  output(['git', '-C', outside.path('shop'), '-c', 'user.name=Ann', '-c', 'user.email=ann@example.com', ...args])

beforeAll(async () => {
  lab = await Lab.forTest('flux')
  server = await lab.publicServer('own', 1, { flags: ['--dht', 'none', '--site', 'office'], images: ['busybox'] })
  outside = await OutsideHost.open(lab, ['git'])
  for (const controller of controllers) {
    const source = await addOns.moduleFolder(`github.com/fluxcd/${controller}`)
    writeProgramImage(join(server.dataDirectory, 'images'), {
      name: `docker.io/fluxcd/${controller}:${source.split('@').at(-1)}`,
      program: await addOns.builtProgram(`github.com/fluxcd/${controller}`),
      env: withoutCloudMetadata,
    })
    copyInto(outside.path('flux'), { [controller]: join(source, 'config') })
  }
  // Flux's own `config/default` would download manifests.
  const resources = controllers.flatMap((name) => ['crd', 'rbac', 'manager'].map((part) => `${name}/${part}`))
  outside.write('flux/kustomization.yaml', JSON.stringify({ namespace: 'flux-system', resources }))
  await output(['git', 'init', '--initial-branch=main', outside.path('shop')])
  const gitServer = join(import.meta.dir, 'git-server.ts')
  await outside.serve(80, [process.execPath, gitServer, outside.address, '80', outside.directory])
  await server.up()
}, 3 * 3600_000)
afterAll(async () => {
  await outside?.close()
  await lab?.close()
}, 300_000)

const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }
const metadata = { name: 'web', namespace: 'shop' }
const labels = { app: 'web' }
const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } }
const secret = { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'hush' } }

function deployment(text: string, replicas = 1): object {
  const script = `echo ${text} >/tmp/index.html; exec httpd -f -h /tmp`
  const { spec } = scriptPod('web', script, { mounts: [], terminationGracePeriodSeconds: 1 })
  const template = { metadata: { labels }, spec }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: { replicas, selector: { matchLabels: labels }, template },
  }
}

/** Replaces the repository's contents, and returns the revision as Flux writes it. */
async function commit(...objects: object[]): Promise<string> {
  outside.write('shop/all.yaml', [namespace, ...objects].map((object) => JSON.stringify(object)).join('\n---\n'))
  await git('add', '.')
  await git('commit', '--message', 'Change the shop')
  return `main@sha1:${(await git('rev-parse', 'HEAD')).trim()}`
}

const waitFor = (field: string, value: string) =>
  kubectl('wait', 'kustomization/shop', `--for=jsonpath={.status.${field}}=${value}`, '--timeout=150s')
const page = () => kubectl('get', '--raw', '/api/v1/namespaces/shop/services/web:80/proxy/').catch(String)
const replicas = () => kubectl('get', '-n', 'shop', 'deployment/web', '-o', 'jsonpath={.spec.replicas}')

async function reconcile(request: string): Promise<void> {
  await kubectl('annotate', '--overwrite', 'kustomization/shop', `reconcile.fluxcd.io/requestedAt=${request}`)
  await waitFor('lastHandledReconcileAt', request)
}

test('Flux applies a repository, follows its commits, corrects drift and prunes', async () => {
  await kubectl('create', 'namespace', 'flux-system')
  await kubectl('apply', '--server-side', '-k', outside.path('flux'))
  await kubectl('rollout', 'status', '-n', 'flux-system', 'deployment', '--timeout=150s')

  const first = await commit(deployment('first'), service, secret)
  const repository = {
    apiVersion: 'source.toolkit.fluxcd.io/v1',
    kind: 'GitRepository',
    metadata: { name: 'shop' },
    spec: { url: `http://${outside.address}/shop`, ref: { branch: 'main' }, interval: '2s' },
  }
  const kustomization = {
    apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
    kind: 'Kustomization',
    metadata: { name: 'shop' },
    spec: {
      sourceRef: { kind: 'GitRepository', name: 'shop' },
      interval: '1h',
      retryInterval: '5s',
      prune: true,
      wait: true,
    },
  }
  await server.kubectl(['apply', '-f', '-'], { stdin: manifest(repository, kustomization) })
  await waitFor('lastAppliedRevision', first)
  await untilEqual('the application responds', page, 'first\n')

  // Flux detects drift with a server-side dry run, which must find nothing here.
  await reconcile('unchanged')
  const log = await kubectl('logs', '-n', 'flux-system', 'deployment/kustomize-controller')
  for (const kind of ['Deployment', 'Service', 'Secret']) expect(log).toContain(`"${kind}/shop/web":"unchanged"`)

  await kubectl('scale', '-n', 'shop', 'deployment/web', '--replicas=0')
  await reconcile('drifted')
  expect(await replicas()).toBe('1')

  const second = await commit(deployment('second'), service)
  await waitFor('lastAppliedRevision', second)
  await untilEqual('the application is updated', page, 'second\n')
  expect(await kubectl('get', '-n', 'shop', 'secrets', '-o', 'name')).toBe('')
  const history = await server.ask('log', '-n', 'shop', 'deployment/web', '--output', 'json')
  for (const revision of [first, second]) expect(history).toContain(revision)

  await commit(deployment('invalid', -1))
  await waitFor('conditions[?(@.type=="Ready")].reason', 'ReconciliationFailed')
  expect(await kubectl('get', 'kustomization/shop')).toContain('spec.replicas: Invalid value')
  await untilEqual('the application is unchanged', page, 'second\n')

  await kubectl('delete', 'kustomization/shop', '--timeout=150s')
  await kubectl('wait', '--for=delete', '-n', 'shop', 'deployment/web', '--timeout=150s')
  expect(await kubectl('get', 'namespace/shop')).toContain('Active')
  await kubectl('delete', 'namespace/shop', '--timeout=150s')
}, 1200_000)

test("Flux gives a new cluster the settings of another cluster's export", async () => {
  const source = await lab.publicServer('old', 2, { flags: ['--dht', 'none', '--site', 'office'], images: [] })
  await source.up()
  await useEverySetting(source)
  await server.takeRecoveryKey()
  const exported = await source.ask('export', '--secrets')
  outside.write('shop/all.yaml', exported)
  await git('commit', '--all', '--message', 'Add the settings')
  const revision = `main@sha1:${(await git('rev-parse', 'HEAD')).trim()}`
  await kubectl(
    'wait',
    'gitrepository/shop',
    `--for=jsonpath={.status.artifact.revision}=${revision}`,
    '--timeout=150s',
  )
  // A failed pass would not be repeated within the test.
  const spec = { sourceRef: { kind: 'GitRepository', name: 'shop' }, interval: '1h', retryInterval: '1h', prune: true }
  const kustomization = {
    apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
    kind: 'Kustomization',
    metadata: { name: 'shop' },
    spec,
  }
  await server.kubectl(['apply', '-f', '-'], { stdin: manifest(kustomization) })
  await waitFor('lastAppliedRevision', revision)
  expect(await server.ask('export', '--secrets')).toBe(exported)

  // Skein must not change what Flux would then change back.
  await reconcile('settings')
  const log = await kubectl('logs', '-n', 'flux-system', 'deployment/kustomize-controller')
  const lastPass = log.split('\n').findLast((line) => line.includes('"Site/lyon"'))
  expect(lastPass).toContain('"Site/lyon":"unchanged"')
  expect(lastPass).not.toContain('"configured"')
}, 1200_000)
