/** What is wrong with a cluster, from what its nodes say of themselves. Pure. */
import { createHash } from 'node:crypto'
import type { NodeStatus } from '../../framework/status.ts'

export interface Alert {
  /** The same for as long as it lasts, while the figures in its text change. */
  id: string
  text: string
  /** Those that say so; none for a node that is silent. */
  nodes: string[]
  /** A health check has already confirmed it by several attempts. */
  isConfirmed?: boolean
}

/** What one node says. */
export interface Report {
  node: string
  /** What `skein status` marks as wrong there. */
  wrong: string[]
  /** Those of `wrong` that are failing health checks. Absent in older releases. */
  confirmed?: string[]
  /** Names of the nodes that it has a link with. */
  linked: string[]
}

const maxSentences = 50
const maxSentenceLength = 1000

export function wrongIn({ parts, remarks = [] }: Pick<NodeStatus, 'parts' | 'remarks'>): string[] {
  const failed = parts
    .filter(({ state }) => state === 'failed')
    .map(({ name, message }) => `this node's ${name} has failed: ${message}`)
  const starting = parts
    .filter(({ state }) => state === 'starting')
    .slice(0, 1)
    .map(({ name }) => `this node is not ready: its ${name} is still starting`)
  const all = [...failed, ...starting, ...remarks].map((text) =>
    text.length > maxSentenceLength ? `${text.slice(0, maxSentenceLength)}...` : text,
  )
  if (all.length <= maxSentences) return all
  return [
    ...all.slice(0, maxSentences),
    `${all.length - maxSentences} more things are wrong with this node: see skein status`,
  ]
}

/** Members that nobody has a link with first. What several nodes say alike of the cluster is one trouble. */
export function troublesOf(reports: readonly Report[], members: readonly string[]): Alert[] {
  const heard = new Set(reports.flatMap(({ node, linked }) => [node, ...linked]))
  const silent = members
    .filter((name) => !heard.has(name))
    .map((name) => ({
      id: idOf(`silent ${name}`),
      text: `${name} has fallen silent: look at its power and its network`,
      nodes: [],
    }))
  const said = new Map<string, Alert>()
  for (const { node, wrong, confirmed } of reports) {
    for (const text of wrong) {
      const whose = /this (?:node|machine|server)/.test(text) ? node : ''
      const id = idOf(`${whose} ${subjectOf(text)}`)
      const trouble = said.get(id) ?? { id, text, nodes: [], ...(confirmed?.includes(text) && { isConfirmed: true }) }
      said.set(id, { ...trouble, nodes: [...new Set([...trouble.nodes, node])] })
    }
  }
  return [...silent, ...said.values()]
}

/**
 * What a sentence is about. Reason and advice go, where enough stands before them: a disk that shows one more sign is not over and
 * wrong anew. So do counts, sizes and times, and the order in which nodes are named; names with digits and addresses stay.
 */
function subjectOf(text: string): string {
  const head = text.split(/: | \(/)[0]!.split(' ')
  const isFigure = (word: string) => /^\(?\d/.test(word) && word.split('.').length < 4
  return (head.length >= 5 ? head : text.split(' '))
    .filter((word) => !isFigure(word))
    .sort()
    .join(' ')
}

export function idOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}
