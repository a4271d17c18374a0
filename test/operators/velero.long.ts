/** Velero's file system backup, with its node agent, its AWS plugin and an S3 server in the lab. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { write } from '../fixtures/images/root.ts'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'
import { OutsideHost } from '../outside/outside-host.ts'
import { serveS3 } from '../outside/s3-server.ts'
import { sizedClaim } from '../storage/copied-volumes.ts'
import { copyInto, withoutCloudMetadata, writeImage } from './images.ts'
import { addOns } from './programs.ts'

const image = 'skein.local/velero:1'
const pluginImage = 'skein.local/velero-plugin-for-aws:1'

let lab: Lab
let server: Server
let outside: OutsideHost
let program: string

async function writeImages(images: string): Promise<void> {
  const built = (path: string) => addOns.builtProgram(`github.com/vmware-tanzu/${path}`)
  program = await built('velero/cmd/velero')
  const restoreHelper = await built('velero/cmd/velero-restore-helper')
  writeImage(images, { name: image, config: { User: 'cnb:cnb', Env: withoutCloudMetadata } }, (root) => {
    copyInto(root, { velero: program, 'velero-restore-helper': restoreHelper })
    write(root, { 'etc/passwd': 'root:x:0:0::/tmp:\ncnb:x:1002:1000::/tmp:\n', 'etc/group': 'cnb:x:1000:\n' })
    mkdirSync(join(root, 'tmp'))
    chmodSync(join(root, 'tmp'), 0o1777)
  })
  const plugin = 'velero-plugin-for-aws'
  const files = { plugin: await built(`${plugin}/${plugin}`), copy: await built(`${plugin}/hack/cp-plugin`) }
  const config = { User: '65532:65532', Entrypoint: ['/copy', '/plugin', `/target/${plugin}`] }
  writeImage(images, { name: pluginImage, config }, (root) => copyInto(root, files))
}

beforeAll(async () => {
  lab = await Lab.forTest('velero')
  server = await lab.publicServer('own', 1, { flags: ['--dht', 'none'], images: ['busybox'] })
  outside = await OutsideHost.open(lab, [])
  await writeImages(join(server.dataDirectory, 'images'))
  const [{ credentials }] = await Promise.all([serveS3(outside), server.up()])
  outside.write('credentials', `[default]\n${credentials.replace(/^\w+/gm, (name) => name.toLowerCase())}`)
}, 3 * 3600_000)
afterAll(async () => {
  await outside?.close()
  await lab?.close()
}, 300_000)

const kubectl = (...args: string[]) => server.kubectl(args)
const velero = (...args: string[]) =>
  server.host.output([program, '--kubeconfig', server.kubeconfig, ...args], { timeoutMs: 600_000 })
const inPod = (script: string) => kubectl('exec', '-n', 'shop', 'deployment/files', '--', 'sh', '-ec', script)
const rolledOut = () => kubectl('rollout', 'status', '-n', 'shop', 'deployment/files', '--timeout=150s')
const contents = () => inPod('cd /volumes; stat -c "%N %a %u:%g" */files/*; sha256sum */files/*')
const volumeName = () => kubectl('get', '-n', 'shop', 'pvc/data', '-o', 'jsonpath={.spec.volumeName}')

/** Runs a backup or a restore. Throws with Velero's description unless it completes without errors. */
async function complete(kind: 'backup' | 'restore', name: string, ...flags: string[]): Promise<void> {
  const printed = await velero(kind, 'create', name, '--wait', ...flags)
  if (!printed.includes('status: Completed')) throw new Error(await velero(kind, 'describe', name, '--details'))
}

function application(): object[] {
  const volumes = [claimed('data'), claimed('copied'), { name: 'scratch', emptyDir: {} }]
  const mounts = volumes.map(({ name }) => ({ name, mountPath: `/volumes/${name}` }))
  const { spec } = scriptPod('files', 'exec httpd -f -h /volumes', {
    mounts,
    volumes,
    terminationGracePeriodSeconds: 1,
  })
  const labels = { app: 'files' }
  const annotations = { 'pre.hook.backup.velero.io/command': '["touch", "/volumes/data/files/hook"]' }
  const template = { metadata: { labels, annotations }, spec }
  const metadata = { name: 'files' }
  return [
    claim('data'),
    sizedClaim('copied', '64Mi'),
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
  ]
}

test('Velero backs up the cluster, and restores a deleted namespace with the files in its volumes', async () => {
  await velero(
    'install',
    `--image=${image}`,
    `--plugins=${pluginImage}`,
    '--provider=aws',
    '--bucket=backups',
    `--secret-file=${outside.path('credentials')}`,
    `--backup-location-config=region=lab,s3ForcePathStyle=true,s3Url=http://${outside.address}:8333`,
    '--use-node-agent',
    '--use-volume-snapshots=false',
  )
  await kubectl('rollout', 'status', '-n', 'velero', 'deployment,daemonset', '--timeout=150s')
  await kubectl('wait', '-n', 'velero', 'bsl/default', '--for=jsonpath={.status.phase}=Available', '--timeout=150s')

  // The pod starts after the node agent, so its volumes reach the agent only by mount propagation.
  await kubectl('create', 'namespace', 'shop')
  await server.kubectl(['apply', '-n', 'shop', '-f', '-'], { stdin: manifest(...application()) })
  await rolledOut()
  await inPod(`for volume in /volumes/*; do
    mkdir $volume/files; cd $volume/files
    head -c 5000000 /dev/urandom >random; chown 70:71 random; chmod 640 random; ln -s random link; echo kept >text
  done`)

  const everything = ['--exclude-namespaces=velero', '--include-cluster-resources', '--default-volumes-to-fs-backup']
  await complete('backup', 'all', ...everything)
  const [before, oldVolume] = [await contents(), await volumeName()]
  expect(before).toContain('data/files/hook')

  await kubectl('delete', 'namespace', 'shop', '--timeout=150s')
  await kubectl('wait', '--for=delete', `pv/${oldVolume}`, '--timeout=150s')
  await complete('restore', 'all', '--from-backup=all')
  await rolledOut()
  expect(await contents()).toBe(before)
  expect(await volumeName()).not.toBe(oldVolume)
  const served = () => inPod('wget -qO- http://files.shop.svc.cluster.local./data/files/text').catch(String)
  await untilEqual('the Service responds', served, 'kept\n')
}, 1800_000)
