/** Replaces a user's certificate in a kubeconfig, and leaves the file's other users, clusters and comments as they are. */
import { readFile, realpath, stat } from 'node:fs/promises'
import { parse, parseDocument } from 'yaml'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { extensionName, type ProfileExtension } from '../../feature/network/connect/index.ts'
import type { OwnCertificate } from '../../framework/command/cluster-connection.ts'
import { CommandError } from '../../framework/command.ts'

type Entries<Key extends string, Value = Record<string, string>> = ({ name: string } & Record<Key, Value>)[]
type KeepsNode = Parameters<OwnCertificate['replace']>[1]

interface Kubeconfig {
  users: Entries<'user'>
  clusters?: Entries<'cluster'>
  contexts?: Entries<'context'>
  extensions?: Entries<'extension', ProfileExtension>
}

const caKey = 'certificate-authority-data'

export function ownCertificate(file: string, contextName: string, pem: string): OwnCertificate {
  return {
    file,
    pem,
    async replace(issued, keepsNode) {
      const path = await realpath(file)
      const before = await readFile(path)
      const owner = process.geteuid?.() === 0 ? await stat(path) : undefined
      const write = (content: string | Buffer) =>
        writeAtomically(path, content, { owner, temporary: `${path}.${process.pid}.new` }).catch(({ code }) => {
          throw new CommandError(`${file} cannot be replaced (${code}): move it to a directory that you can write to`)
        })
      const text = before.toString(before[0] === 0xff ? 'utf16le' : 'utf8')
      await write(withIssued(text, contextName, issued, keepsNode))
      return () => write(before)
    },
  }
}

export function withIssued(text: string, contextName: string, issuedText: string, keepsNode: KeepsNode): string {
  const document = parseDocument(text, { merge: true })
  const [own, issued]: [Kubeconfig, Kubeconfig] = [document.toJS(), parse(issuedText)]
  const selected = own.contexts?.find(({ name }) => name === contextName)?.context
  if (!selected || !own.clusters?.some(({ name }) => name === selected.cluster))
    throw new CommandError(`the context ${contextName} is spread over several files: put its user and cluster into one`)
  const update = (path: unknown[], fields: object, ...obsolete: string[]) => {
    for (const key of obsolete) document.deleteIn([...path, key])
    for (const [key, value] of Object.entries(fields)) document.setIn([...path, key], value)
  }
  const userIndex = own.users.findIndex(({ name }) => name === selected.user)
  update(['users', userIndex, 'user'], issued.users[0]!.user, 'client-certificate', 'client-key')
  const ca = { [caKey]: issued.clusters![0]!.cluster[caKey] }
  for (const [index, { name }] of own.clusters.entries())
    if (own.contexts!.some(({ context }) => context.user === selected.user && context.cluster === name))
      update(['clusters', index, 'cluster'], ca, 'certificate-authority', 'insecure-skip-tls-verify')
  const extension = issued.extensions?.[0]?.extension
  if (extension) {
    extension.directory.nodes = extension.directory.nodes.filter(keepsNode)
    update(['extensions', own.extensions!.findIndex(({ name }) => name === extensionName)], { extension })
  }
  return document.toString({ lineWidth: 0 })
}
