/** The image of Ember CSI, which serves LVM volumes over iSCSI with the drivers of OpenStack Cinder. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { built } from '../../conformance/programs.ts'
import { writeImageArchive } from '../../fixtures/images/archive.ts'
import { path, write } from '../../fixtures/images/root.ts'
import { TestRegistry } from '../../fixtures/registry/registry.ts'
import { output, run } from '../../lab/command.ts'
import { rootArchive } from '../../lab/machine/root-archive.ts'

export const emberImage = 'docker.io/embercsi/ember-csi:0.9.1'

/** cinderlib 5.0 belongs to the Cinder of Debian 12. */
const wheels = ['ember-csi==0.9.1', 'cinderlib==5.0.0']
const libraries = ['python3-cinder', 'python3-grpcio', 'python3-protobuf', 'python3-kubernetes']
const tools = ['lvm2', 'open-iscsi', 'tgt', 'sudo', 'xfsprogs']
const modules = 'usr/lib/python3/dist-packages'

/** Ember 0.9.1 lists CRDs in the version that Kubernetes 1.22 has removed. None of this touches its CSI calls. */
const patches = [
  ['ApiextensionsV1beta1Api', 'ApiextensionsV1Api'],
  ['k8s.client.Configuration()', 'k8s.client.Configuration.get_default_copy()'],
  ['workarounds.k8s_issue_376()', ''],
] as const

async function unpackEmber(root: string): Promise<void> {
  const long = { timeoutMs: 1800_000 }
  const archive = await rootArchive('bookworm', [...libraries, ...tools])
  const unused = ['./dev/*', './usr/share/man', './var/lib/*/*', './var/cache/*', `./${modules}/cinder/tests`]
  unused.push(
    `./${modules}/botocore/data`,
    './usr/share/python-babel-localedata/locale-data/[!er]*',
    './usr/share/ieee-data',
  )
  await output(['tar', '-xf', archive, '-C', root, ...unused.map((name) => `--exclude=${name}`)], long)
  const drivers = join(root, modules, 'cinder/volume/drivers')
  // Ember imports every driver of Cinder when it starts.
  for (const name of readdirSync(drivers))
    if (!['lvm.py', '__init__.py'].includes(name)) rmSync(join(drivers, name), { recursive: true })
  const environment = join(root, 'tmp/pip')
  await output(['python3', '-m', 'venv', environment], long)
  await output([join(environment, 'bin/pip'), 'install', '--no-deps', '--target', join(root, modules), ...wheels], long)
  rmSync(environment, { recursive: true })
  // Cinder asks for the machine's UUID, and accepts a failure but not a missing program.
  symlinkSync('/bin/false', join(root, 'usr/sbin/dmidecode'))
  const store = join(root, modules, 'ember_csi/cl_crd.py')
  writeFileSync(
    store,
    patches.reduce((text, [from, to]) => text.replace(from, to), readFileSync(store, 'utf8')),
  )
  // The files of an image have the time 0, which would make every process compile its modules again.
  const compile = ['python3', '-m', 'compileall', '-qq', '-f', '--invalidation-mode=unchecked-hash']
  await run(['chroot', root, ...compile, '/usr/lib/python3.11', `/${modules}`], long)
  write(root, { 'etc/tgt/conf.d/ember.conf': 'include /var/lib/ember-csi/volumes/*\n' })
}

/** Adds it to the images of Kubernetes' own tests. */
export async function addEmberImage(): Promise<void> {
  const stamp = join(built.images, `ember-${Bun.hash(readFileSync(import.meta.path)).toString(36)}`)
  if (existsSync(stamp)) return
  const [root, scratch] = ['root', 'work'].map((name) => mkdtempSync(join(tmpdir(), `skein-ember-${name}-`)))
  const registry = await TestRegistry.start(5093, { storage: built.images })
  try {
    await unpackEmber(root!)
    const config = {
      // Its generated protobuf code is older than the library's native part allows.
      Env: [`PATH=${path}`, 'PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION=python'],
      Entrypoint: ['python3', '-m', 'ember_csi.ember_csi'],
    }
    const archive = join(scratch!, 'image.tar')
    writeImageArchive(archive, { name: emberImage, layers: [root!], config }, join(scratch!, 'layout'))
    await registry.push(archive)
    writeFileSync(stamp, '')
  } finally {
    await registry.remove()
    for (const folder of [root!, scratch!]) rmSync(folder, { recursive: true, force: true })
  }
}
