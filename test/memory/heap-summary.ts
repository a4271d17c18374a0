/** A heap snapshot in the format of Chrome's developer tools. */
export interface HeapSnapshot {
  snapshot: { meta: { node_fields: string[]; node_types: [string[]]; edge_types: [string[]] } }
  /** The fields of all nodes in a row. Each node begins with its type, name, ID, size and number of edges. */
  nodes: number[]
  /** Type, name and target of each edge, in the order of their source nodes. */
  edges: number[]
  strings: string[]
}

interface Total {
  bytes: number
  count: number
}

/** Classes that say nothing about who holds them. */
const anonymous =
  /^(|string|Object|Array|Map|Set|Weak\w+|\w*Buffer|\w+Array|\w*Function|Promise|.*Butterfly|.*JSLexicalEnvironment)$/

/**
 * The live megabytes, and the largest groups of objects by class and by holder. An object's holder is the last named
 * class and its field on the shortest path from a root.
 */
export function summarizeHeap(heap: HeapSnapshot, rows = 15): { liveMb: number; text: string } {
  const { nodes, edges, strings } = heap
  const { node_fields: fields, node_types: nodeTypes, edge_types: edgeTypes } = heap.snapshot.meta
  const classOf = (node: number): string => {
    const type = nodeTypes[0][nodes[node]!]!
    if (type === 'closure') return 'Function'
    return type.endsWith('string') ? 'string' : strings[nodes[node + 1]!]!.slice(0, 60)
  }
  const firstEdges = new Uint32Array(nodes.length + 1)
  const byClass = new Map<string, Total>()
  for (let node = 0; node < nodes.length; node += fields.length) {
    firstEdges[node + fields.length] = firstEdges[node]! + 3 * nodes[node + 4]!
    add(byClass, classOf(node), nodes[node + 3]!)
  }
  const byHolder = new Map<string, Total>()
  // A breadth-first search: the loop also visits the entries that it adds.
  const holders = new Map([[0, 'root']])
  for (const [node, holder] of holders) {
    const name = classOf(node)
    const isAnonymous = anonymous.test(name)
    add(byHolder, isAnonymous ? holder : name, nodes[node + 3]!)
    for (let edge = firstEdges[node]!; edge < firstEdges[node + fields.length]!; edge += 3) {
      if (holders.has(edges[edge + 2]!)) continue
      const isField = ['property', 'context'].includes(edgeTypes[0][edges[edge]!]!)
      holders.set(edges[edge + 2]!, isAnonymous ? holder : isField ? `${name}.${strings[edges[edge + 1]!]}` : name)
    }
  }
  // A snapshot may lack the edges to some objects.
  for (let node = 0; node < nodes.length; node += fields.length) {
    if (!holders.has(node)) add(byHolder, `${classOf(node)} without a path`, nodes[node + 3]!)
  }
  const liveMb = [...byClass.values()].reduce((sum, { bytes }) => sum + bytes, 0) / 2 ** 20
  return { liveMb, text: ['by class', ...table(byClass, rows), 'by holder', ...table(byHolder, rows)].join('\n') }
}

function add(totals: Map<string, Total>, name: string, bytes: number): void {
  const total = totals.get(name) ?? { bytes: 0, count: 0 }
  total.bytes += bytes
  total.count++
  totals.set(name, total)
}

function table(totals: Map<string, Total>, rows: number): string[] {
  const largest = [...totals].sort(([, a], [, b]) => b.bytes - a.bytes).slice(0, rows)
  return largest.map(
    ([name, { bytes, count }]) => `${(bytes / 2 ** 20).toFixed(1).padStart(6)} MB ${`${count}`.padStart(8)}  ${name}`,
  )
}
