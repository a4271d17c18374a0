interface Requirement {
  operator?: string
  values?: string[]
}

interface Volume {
  spec?: {
    nodeAffinity?: {
      required?: { nodeSelectorTerms?: { matchExpressions?: Requirement[]; matchFields?: Requirement[] }[] }
    }
  }
}

/** Whether a PersistentVolume's node affinity names only this node. Any key counts, because CSI drivers have their own. */
export function isPinnedTo({ spec }: Volume, node: string): boolean {
  const terms = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []
  const namesNode = ({ operator, values }: Requirement) =>
    operator === 'In' && values?.length === 1 && values[0] === node
  return (
    terms.length > 0 &&
    terms.every(({ matchExpressions = [], matchFields = [] }) => [...matchExpressions, ...matchFields].some(namesNode))
  )
}
