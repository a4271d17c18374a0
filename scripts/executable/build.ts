/** `scripts/build`: makes dist/skein, or dist/skein-linux-arm64 for another target; and a package of it. */

import { appendFileSync, mkdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import type { BunPlugin } from 'bun'
import { writeTrailer } from '../../agent/payload/appended.ts'
import { manifestName } from '../../agent/release/manifest.ts'
import { version } from '../../package.json'
import { bunRuntime, lockedBun } from '../inputs/bun-runtime.ts'
import { sha256 } from '../inputs/cache.ts'
import { fetchLocked } from '../inputs/locked-packages.ts'
import { beExact } from '../inputs/mode.ts'
import { saveInputs } from '../inputs/save.ts'
import { updateLock } from '../inputs/update.ts'
import { compilerPackages } from '../inputs/wanted.ts'
import { clientsArchivePath, distributeClients } from '../payload/clients.ts'
import { distributeFileServer, fileServerArchivePath } from '../payload/file-server.ts'
import { archivePath, distributePayload, fetchPackages } from '../payload/pack.ts'
import { debianNames, hostTarget, type Target } from '../payload/packages.ts'
import { fetchQuickPackages } from '../payload/prebuilt.ts'
import { createSbom, recordPackages, sbomSuffix } from '../releasing/sbom.ts'
import { readSigningKey, signRelease } from '../releasing/sign.ts'
import { type ClientTarget, clientName, clientTargets, withoutLibcPlugin } from './client.ts'
import { readCommit } from './commit.ts'
import { addCpuCheck } from './cpu-check.ts'
import { type EmbedOptions, embedPlugin } from './embed.ts'
import { embedPagePlugin } from './embed-page.ts'
import { signAdHoc, verifyAdHoc } from './mac-signature.ts'

const root = join(import.meta.dir, '../..')
const dist = join(root, 'dist')
const commit = readCommit()

interface BuildOrder {
  target: ClientTarget
  /** The same target, or undefined for a client. */
  nodeTarget: Target | undefined
  updatePackages: boolean
  isExact: boolean
  /** Where to save the build's inputs. */
  inputsFile: string | undefined
  outfile: string
  package: 'deb' | undefined
  hasSbom: boolean
  keyFile: string | undefined
}

function refuse(message: string): never {
  console.error(`build: ${message}`)
  process.exit(2)
}

function readOrder(): BuildOrder {
  const usage =
    'usage: scripts/build [--target linux-x64|linux-arm64] [--client] [--package deb] [--outfile FILE] [--sbom] [--sign KEY] [--update-packages] [--exact] [--save-inputs FILE] [--inputs FILE]'
  try {
    const { values } = parseArgs({
      options: {
        target: { type: 'string', default: `linux-${process.arch}` },
        'update-packages': { type: 'boolean', default: false },
        client: { type: 'boolean', default: false },
        exact: { type: 'boolean', default: false },
        'save-inputs': { type: 'string' },
        // scripts/toolchain.sh has already used it.
        inputs: { type: 'string' },
        outfile: { type: 'string' },
        package: { type: 'string' },
        sbom: { type: 'boolean', default: false },
        sign: { type: 'string' },
      },
    })
    const target = values.target as ClientTarget
    if (!clientTargets.includes(target)) refuse(`unknown target ${target}; ${usage}`)
    if (!values.client && !(target in debianNames)) refuse(`a node needs Linux; add --client to build for ${target}`)
    if (values.client && (values.package ?? values.sign ?? values['save-inputs']))
      refuse('--client cannot be used with --package, --sign or --save-inputs; scripts/release signs the clients')
    if (values.package !== undefined && values.package !== 'deb') refuse(`unknown package ${values.package}; ${usage}`)
    if (values.package && !Bun.which('dpkg-deb')) refuse('--package deb needs dpkg-deb; install the package dpkg')
    if (values.inputs && values['update-packages']) refuse('--update-packages cannot be used with --inputs')
    const name = target === `linux-${process.arch}` ? 'skein' : `skein-${target}`
    const outfile = resolve(values.outfile ?? join(dist, values.client ? clientName(target) : name))
    return {
      target,
      nodeTarget: values.client ? undefined : (target as Target),
      updatePackages: values['update-packages'],
      isExact: values.exact || values['save-inputs'] !== undefined,
      inputsFile: values['save-inputs'] && resolve(values['save-inputs']),
      outfile,
      package: values.package,
      hasSbom: values.sbom,
      keyFile: values.sign,
    }
  } catch (error) {
    refuse(`${(error as Error).message}; ${usage}`)
  }
}

/** Writes the SBOM, the package and the signatures that were requested, beside the executable. */
async function addArtefacts(order: BuildOrder, archives: Buffer[], npmPackages: Set<string>): Promise<void> {
  const { target, nodeTarget, outfile: executable, keyFile } = order
  const folder = dirname(executable)
  const files = [{ name: basename(executable), kind: 'executable', target }]
  const add = (kind: string, path: string) => {
    files.push({ name: basename(path), kind, target })
    console.log(path)
  }
  if (order.hasSbom) {
    const tools = archives.length > 0 ? fetchLocked(compilerPackages(hostTarget, nodeTarget!)) : []
    const sources = { executable, version, commit, target, npmPackages, archives, tools }
    await Bun.write(executable + sbomSuffix, await createSbom({ ...sources, bunSha256: lockedBun(target).sha256 }))
    add('sbom', executable + sbomSuffix)
  }
  if (order.package === 'deb') {
    const { makeDebianPackage } = await import('../package/debian.ts')
    add('deb', await makeDebianPackage({ target: nodeTarget!, executable, folder }))
  }
  if (keyFile !== undefined) {
    const { fingerprint } = await signRelease({ folder, keyFile, version, commit, files })
    console.log(`${join(folder, manifestName)}: signed by ${fingerprint}`)
  }
}

/** `archives` are in the order in which they are appended. */
type Programs = Pick<EmbedOptions, 'payload' | 'clients' | 'fileServer'> & { archives: Buffer[] }

function readPrograms(target: Target | undefined): Programs {
  const wanted = process.env.SKEIN_PAYLOAD ?? 'debian'
  if (wanted === 'none' || !target)
    return { payload: undefined, clients: undefined, fileServer: undefined, archives: [] }
  if (!['debian', 'runtime', 'demo'].includes(wanted))
    refuse(`SKEIN_PAYLOAD=${wanted}: expected "none", "runtime", "demo", or unset`)
  const packages = wanted === 'demo' ? fetchQuickPackages(target) : fetchPackages(target)
  const payload = distributePayload(target, packages, dist)
  const fileServer = distributeFileServer(target, packages, dist)
  const clients = wanted === 'debian' ? distributeClients(target, dist) : undefined
  const paths = [
    ...(clients ? [clientsArchivePath(target, dist)] : []),
    fileServerArchivePath(target, dist),
    archivePath(target, dist),
  ]
  const archives = paths.map((path) => readFileSync(path))
  if (sha256(archives.at(-1)!) !== payload.archiveSha256 || sha256(archives.at(-2)!) !== fileServer.sha256)
    throw new Error('another build has replaced the payload in dist; try again when it has finished')
  return { payload, clients, fileServer, archives }
}

/** main.ts first: it is what the executable runs. The workers lie beside it under their path from the root. */
function entryPoints(): string[] {
  const workers = [...new Bun.Glob('{agent,mesh,api}/**/*.worker.ts').scanSync(root)].sort()
  return ['agent/main.ts', ...workers].map((path) => join(root, path))
}

async function compile(
  { target, nodeTarget, outfile }: BuildOrder,
  { payload, clients, fileServer, archives }: Programs,
  plugins: BunPlugin[],
): Promise<void> {
  const isClient = nodeTarget === undefined
  const folder = `${outfile}.new-${process.pid}`
  // Bun writes the file's name into the executable, so it must be the same in every build. It adds .exe for Windows.
  const fresh = join(folder, target === 'windows-x64' ? 'skein.exe' : 'skein')
  mkdirSync(folder, { recursive: true })
  try {
    const result = await Bun.build({
      entrypoints: entryPoints().slice(0, isClient ? 1 : undefined),
      root,
      target: 'bun',
      format: 'esm',
      minify: true,
      // Bytecode is not known to be portable between operating systems.
      // Compiling it takes longer than it saves in the few starts of a demo.
      bytecode: !isClient && process.env.SKEIN_PAYLOAD !== 'demo',
      // What is imported late is not even read before: a command starts in half the time.
      splitting: true,
      define: {
        SKEIN_COMMIT: JSON.stringify(commit),
        SKEIN_CLIENT: `${isClient}`,
        // Else the bundler writes the paths of this machine into the executable.
        __dirname: '"/skein"',
        __filename: '"/skein/bundle.js"',
      },
      plugins: [
        ...plugins,
        embedPlugin({ root, dist, target, payload, clients, fileServer }),
        isClient ? withoutLibcPlugin : await embedPagePlugin(dist, plugins),
      ],
      compile: {
        target: `bun-${target}`,
        executablePath: bunRuntime(target),
        outfile: fresh,
        // Removes Bun's own commands, such as the package manager and the test runner: 70 MB. All APIs and the JIT stay.
        trim: true,
        // The executable must not take settings from the directory it is started in.
        autoloadDotenv: false,
        autoloadBunfig: false,
        autoloadTsconfig: false,
        autoloadPackageJson: false,
      },
    })
    for (const line of result.logs) console.error(String(line))
    if (!result.success) process.exit(1)
    if (target === 'linux-x64' && !addCpuCheck(fresh)) console.error('build: this Bun has no room for the CPU check')
    // Bun 1.5.0 signs only for arm64. For x64 it keeps its own signature, which no longer matches the file.
    if (target === 'darwin-x64') signAdHoc(fresh)
    if (target.startsWith('darwin-')) verifyAdHoc(readFileSync(fresh))
    if (payload) {
      const archive = Buffer.concat(archives)
      appendFileSync(fresh, archive)
      appendFileSync(fresh, writeTrailer(archive.length))
    }
    // Never written in place: an executable that runs from there goes on.
    renameSync(fresh, outfile)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

const order = readOrder()
mkdirSync(dist, { recursive: true })
try {
  if (order.keyFile !== undefined) readSigningKey(order.keyFile)
  if (order.updatePackages) for (const change of updateLock({ keepsVersions: false })) console.log(change)
  if (order.isExact) beExact()
  const programs = readPrograms(order.nodeTarget)
  const npmPackages = new Set<string>()
  await compile(order, programs, order.hasSbom ? [recordPackages(npmPackages)] : [])
  const megabytes = (statSync(order.outfile).size / 1e6).toFixed(1)
  console.log(`${order.outfile}: ${megabytes} MB, ${order.target}, payload ${programs.payload?.checksum ?? 'none'}`)
  await addArtefacts(order, programs.archives, npmPackages)
  if (order.inputsFile) saveInputs([order.nodeTarget!], order.inputsFile)
} catch (error) {
  console.error(`build: ${(error as Error).message}`)
  process.exit(1)
}
