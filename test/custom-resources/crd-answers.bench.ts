/**
 * `scripts/bench crd-answers FOLDER`: counts the custom objects that get the same response as from kube-apiserver, and fails
 * if one differs. FOLDER has a folder for each project, with `definitions.yaml`, `objects.yaml`, `refused.yaml` and the
 * recorded `answers.json`. The recordings are not part of the repository.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startControl } from '../../agent/control/control.ts'
import { parseYaml } from '../../api/codec/yaml/yaml.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { startTestServer } from '../kubectl/test-server.ts'

const folder = process.argv[2] ?? ''
if (!existsSync(folder)) throw new Error('usage: scripts/bench crd-answers FOLDER')
const definitionsPath = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

// biome-ignore lint/suspicious/noExplicitAny: objects of kinds that nobody here knows.
type Any = any

interface Answer {
  definition?: string
  file: string
  number: number
  kind: string
  name: string
  status: number
  warnings: string[]
  stored?: Any
  causes?: string[]
  message?: string
}

const t = await startTestServer()
const client = t.api.client('system:control')
const control = startControl({ client, term: 1, clock: systemClock, log: silentLogger, clusterCaPem: 'PEM' })

function documentsOf(project: string, file: string): Any[] {
  const path = join(folder, project, `${file}.yaml`)
  if (!existsSync(path)) return []
  const texts = readFileSync(path, 'utf8').split(/^---.*$/m)
  return texts
    .map((text) => parseYaml(Buffer.from(text)).value)
    .filter((value) => value !== null && value !== undefined)
}

async function send(method: string, path: string, body?: object) {
  const headers = { 'content-type': 'application/json' }
  const response = await t.fetch(path, { method, headers, body: body && JSON.stringify(body) })
  const warnings = [...(response.headers.get('warning') ?? '').matchAll(/299 - "((?:[^"\\]|\\.)*)"/g)]
  return {
    status: response.status,
    body: (await response.json()) as Any,
    warnings: warnings.map(([, text]) => text!.replaceAll(/\\(.)/g, '$1')),
  }
}

async function define(definition: Any): Promise<void> {
  const made = await send('POST', definitionsPath, definition)
  if (made.status !== 201) throw new Error(`${definition.metadata.name} was refused: ${made.body.message}`)
  for (;;) {
    const { body } = await send('GET', `${definitionsPath}/${definition.metadata.name}`)
    if (body.status.conditions?.some((one: Any) => one.type === 'Established' && one.status === 'True')) return
    await Bun.sleep(5)
  }
}

function comparable(object: Any): Any {
  const {
    uid: _,
    creationTimestamp: __,
    resourceVersion: ___,
    managedFields: ____,
    generation: _____,
    ...metadata
  } = object.metadata
  // Skein records on a Gateway when it claimed its hosts.
  delete metadata.annotations?.['skein.local/host-claims']
  if (Bun.deepEquals(metadata.annotations, {})) delete metadata.annotations
  return { ...object, metadata }
}

async function ask(object: Any, definitions: Any[]): Promise<Any> {
  const [group, version] = object.apiVersion.split('/')
  const { spec } = definitions.find(({ spec }) => spec.group === group && spec.names.kind === object.kind)
  const namespace = object.metadata.namespace ?? 'default'
  const scope = spec.scope === 'Namespaced' ? `/namespaces/${namespace}` : ''
  const path = `/apis/${group}/${version}${scope}/${spec.names.plural}`
  const { status, body, warnings } = await send('POST', `${path}?fieldValidation=Warn`, object)
  if (status === 201) await send('DELETE', `${path}/${object.metadata.name}`)
  if (status === 201) return { status, warnings, stored: comparable(body) }
  const causes = (body.details?.causes ?? []).map(({ field }: Any) => field)
  return { status, warnings, causes: [...new Set(causes)].sort(), message: body.message }
}

const counts = { same: 0, different: 0 }

async function compare(project: string): Promise<void> {
  const definitions = documentsOf(project, 'definitions')
  for (const definition of definitions) await define(definition)
  const answers: Answer[] = JSON.parse(readFileSync(join(folder, project, 'answers.json'), 'utf8'))
  const files: Record<string, Any[]> = {
    objects: documentsOf(project, 'objects'),
    refused: documentsOf(project, 'refused'),
  }
  const namespaces = new Set([...files.objects!, ...files.refused!].map(({ metadata }) => metadata.namespace))
  for (const name of namespaces) if (name) await send('POST', '/api/v1/namespaces', { metadata: { name } })
  for (const answer of answers.filter(({ definition }) => definition === undefined)) {
    const given = await ask(files[answer.file]![answer.number], definitions)
    const { status, stored, causes } = answer
    const warnings = answer.warnings.map((text) => /^299 - "(.*)"$/.exec(text)?.[1]?.replaceAll(/\\(.)/g, '$1') ?? text)
    const wanted =
      status === 201 ? { status, warnings, stored } : { status, warnings, causes: [...new Set(causes)].sort() }
    // Of what was refused, warnings were not written down.
    const { message, ...others } = given
    const compared = status === 201 ? others : { ...others, warnings }
    const isSame = Bun.deepEquals(compared, wanted)
    counts[isSame ? 'same' : 'different']++
    if (!isSame) console.log(project, answer.kind, answer.name, JSON.stringify({ given, wanted }, undefined, 1))
  }
  for (const { metadata } of definitions) await send('DELETE', `${definitionsPath}/${metadata.name}`)
}

try {
  await control.ready()
  for (const project of readdirSync(folder).filter((name) => !name.includes('.'))) await compare(project)
} finally {
  await control.stop()
  await t.stop()
}
console.log(`crd-answers: same ${counts.same}, different ${counts.different}`)
if (counts.different > 0 || counts.same === 0) process.exitCode = 1
