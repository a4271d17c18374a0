/** Replaces a user's certificate in a kubeconfig, and leaves the file's other users, clusters and comments as they are. */
import { parse, parseDocument } from 'yaml'
import { extensionName, type ProfileExtension } from '../../feature/network/connect/index.ts'
import type { OwnCertificate } from '../../framework/command/cluster-connection.ts'
import { CommandError } from '../../framework/command.ts'
import { editKubeconfig } from './edit-kubeconfig.ts'

type Entries<Key extends string, Value = Record<string, string>> = ({ name: string } & Record<Key, Value>)[]
type KeepsNode = Parameters<OwnCertificate['replace']>[1]

interface Kubeconfig {
  users: Entries<'user', Pick<Kubeconfig, 'extensions'>>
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
      const before = await editKubeconfig(file, (text) => withIssued(text, contextName, issued, keepsNode))
      return async () => void (await editKubeconfig(file, () => before))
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
  const { extensions, ...credentials } = issued.users[0]!.user
  update(['users', userIndex, 'user'], credentials, 'client-certificate', 'client-key')
  const ca = { [caKey]: issued.clusters![0]!.cluster[caKey] }
  for (const [index, { name }] of own.clusters.entries())
    if (own.contexts!.some(({ context }) => context.user === selected.user && context.cluster === name))
      update(['clusters', index, 'cluster'], ca, 'certificate-authority', 'insecure-skip-tls-verify')
  const extension = extensions?.[0]?.extension
  if (extension) {
    extension.directory.nodes = extension.directory.nodes.filter(keepsNode)
    const ofUser = own.users[userIndex]!.user.extensions ?? []
    const [inUser, inFile] = [ofUser, own.extensions].map((list) => list?.find(({ name }) => name === extensionName))
    const entry = { name: extensionName, extension }
    update(['users', userIndex, 'user'], { extensions: [...ofUser.filter((one) => one !== inUser), entry] })
    // In a merged file, the extension at the top level may be another user's.
    if (inFile && (!inUser || inUser.extension.seed === inFile.extension.seed))
      update(['extensions', own.extensions!.indexOf(inFile)], { extension })
  }
  return document.toString({ lineWidth: 0 })
}
