/** A service's environment, secrets and configs. */
import { isUtf8 } from 'node:buffer'
import type { ConfigMap, Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { parseEnvFile } from '../file/env-file.ts'
import { definitionOf, identityOf, metadataOf, type ServiceContext } from './context.ts'
import { objectName } from './names.ts'
import type { Setting } from './setting.ts'
import type { Mount } from './volumes.ts'

type Entry = [key: string, content: Buffer]

function encoded(entries: Entry[], encoding: 'base64' | 'utf8'): Record<string, string> | undefined {
  return entries.length > 0
    ? Object.fromEntries(entries.map(([key, bytes]) => [key, bytes.toString(encoding)]))
    : undefined
}

/** The whole environment goes into a Secret, because Compose files do not say which variables are passwords. */
export function environmentOf(context: ServiceContext): Secret | undefined {
  const { service, project } = context
  const values = new Map<string, string>()
  const scope = { ...project, variable: (name: string) => values.get(name) ?? project.variable(name) }
  for (const item of service.get('env_file').items()) {
    const path = item.get('path').required()
    const isRaw = item.get('format').choice(['raw']) === 'raw'
    if (item.get('required').flag() === false && !project.host.kindOf(path)) continue
    for (const [name, value] of parseEnvFile(project.host.text(path), path, scope, isRaw)) values.set(name, value)
  }
  for (const [name, setting] of service.get('environment').entries()) {
    const value = setting.isSet ? setting.required() : project.variable(name)
    if (!/^[\w.-]+$/.test(name) && !setting.isSet) service.get('environment').fail('expected NAME=value in each entry')
    if (value === undefined) values.delete(name)
    else values.set(name, value)
  }
  if (values.size === 0) return undefined
  const entries = [...values].map(([name, value]): Entry => [secretKey(name), Buffer.from(value)])
  return { apiVersion: 'v1', kind: 'Secret', metadata: metadataOf(context, '-env'), data: encoded(entries, 'base64') }
}

const encodedPrefix = '.hex-'

/** A name such as .NET's `Logging:Level` is valid for a variable, but not as the key of a Secret. */
function secretKey(variable: string): string {
  return /^\w[\w.-]*$/.test(variable) ? variable : encodedPrefix + Buffer.from(variable).toString('hex')
}

export function variableName(key: string): string {
  return key.startsWith(encodedPrefix) ? Buffer.from(key.slice(encodedPrefix.length), 'hex').toString() : key
}

export function filesOf(
  context: ServiceContext,
  section: 'secrets' | 'configs',
): { objects: (Secret | ConfigMap)[]; mounts: Mount[] } {
  const kind = section === 'secrets' ? 'Secret' : 'ConfigMap'
  const metadata = metadataOf(context, `-${section}`)
  const entries: Entry[] = []
  const mounts = context.service
    .get(section)
    .items()
    .map((item): Mount => {
      const key = item.get('source').required()
      const definition = definitionOf(context.root, section, key, item)
      const identity = identityOf(definition, key)
      const name = identity.isExternal ? objectName(identity.name) : metadata.name!
      if (identity.isExternal) context.plan.external.push({ kind, name, key })
      else entries.push([key, contentOf(definition, context)])
      const items = [{ key, path: key, mode: modeOf(item) }]
      return {
        source: kind === 'Secret' ? { secret: { secretName: name, items } } : { configMap: { name, items } },
        at: { mountPath: item.get('target').required(), subPath: key, readOnly: true },
      }
    })
  if (entries.length === 0) return { objects: [], mounts }
  const { text = [], binary = [] } = Object.groupBy(entries, ([, bytes]) => (isUtf8(bytes) ? 'text' : 'binary'))
  const object: Secret | ConfigMap =
    kind === 'Secret'
      ? { apiVersion: 'v1', kind, metadata, data: encoded(entries, 'base64') }
      : { apiVersion: 'v1', kind, metadata, data: encoded(text, 'utf8'), binaryData: encoded(binary, 'base64') }
  return { objects: [object], mounts }
}

function contentOf(definition: Setting, { project }: ServiceContext): Buffer {
  const [file, variable, content] = [definition.get('file'), definition.get('environment'), definition.get('content')]
  if ([file, variable, content].filter(({ isSet }) => isSet).length !== 1)
    definition.fail('expected exactly one of file, environment, content and external')
  if (file.isSet) return project.host.bytes(file.required())
  if (content.isSet) return Buffer.from(content.required())
  return Buffer.from(project.variable(variable.required()) ?? variable.fail('this variable is not set; set it in .env'))
}

function modeOf(item: Setting): number {
  const text = item.get('mode').text() ?? '0444'
  const mode = Number(text.replace(/^0(?=\d)/, '0o'))
  if (!(Number.isInteger(mode) && mode >= 0 && mode <= 0o777))
    item.get('mode').fail('expected an octal mode such as 0440')
  for (const owner of [item.get('uid'), item.get('gid')]) {
    if (!owner.count()) continue
    if (mode & 0o004) owner.note('the file belongs to root, and every user can read it')
    else owner.unsupported('the file belongs to root; use mode 0444 so that this user can read it')
  }
  return mode & 0o555
}
