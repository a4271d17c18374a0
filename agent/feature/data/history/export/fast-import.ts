import { printable, printableName } from '../../../../../mesh/logger/printable.ts'
import type { ShownOperation } from '../shared/kinds.ts'
import type { ExportedFile } from './commits.ts'

// The input of git-fast-import(1). User text is either length-prefixed or stripped of special characters.

const data = (text: string) => `data ${Buffer.byteLength(text)}\n${text}\n`

export function commitText({ revision, time, user, node, message, reason, tool, commit }: ShownOperation): string {
  const trailers = Object.entries({ Revision: revision, Node: node, Tool: tool, 'Applied-commit': commit })
  const lines = trailers.flatMap(([name, value]) => (value === undefined ? [] : `${name}: ${value}`))
  const body = [...(reason ? [reason, ''] : []), message, '', ...lines].map(printable)
  const author = `${printableName(user).replaceAll(/[<>]/g, '_')} <> ${Math.floor(Date.parse(time) / 1000)} +0000`
  return `commit refs/heads/main\ncommitter ${author}\n${data(`${body.join('\n')}\n`)}`
}

/** The path is `NAMESPACE/RESOURCE/NAME.yaml`. `_cluster` cannot be the name of a namespace. */
export function fileText({ namespace, resource, name, yaml }: ExportedFile): string {
  const path = `${[namespace || '_cluster', resource, name].map(fileName).join('/')}.yaml`
  return yaml === undefined ? `D ${path}\n` : `M 100644 inline ${path}\n${data(yaml)}`
}

/** Leaves room for a hash and `.yaml` within the 255 bytes of a file name. */
const maxNameLength = 230

/** Escapes the name, because a Role's name may contain almost any character. */
function fileName(name: string): string {
  const plain = encodeURIComponent(name.toWellFormed()).replaceAll('%3A', ':').replace(/^\./, '%2E')
  return plain.length <= maxNameLength ? plain : `${plain.slice(0, maxNameLength)}-${Bun.hash(name).toString(36)}`
}
