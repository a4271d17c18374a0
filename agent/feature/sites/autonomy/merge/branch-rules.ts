import type { BranchRules } from '../../../../../mesh/branch/branch-rules.ts'
import { encodeRecord } from '../record/record.ts'
import { recordOf } from '../record/recorder.ts'
import { decodeMark, journalMarkKey } from './marks.ts'
import { Merge } from './merge.ts'
import type { BranchRulesOptions } from './options.ts'
import { replay } from './replay.ts'

/** How a branch records, replays and merges Kubernetes objects. See DESIGN.md. */
export function branchRules(options: BranchRulesOptions): BranchRules {
  return {
    replay: (base, journals) => replay(base, journals, (nodeName) => !options.isReachable?.(nodeName)),
    record(transaction, read) {
      const record = recordOf(transaction, read)
      return record && { data: encodeRecord(record), isRefusable: transaction.requester !== undefined }
    },
    merge: (journals, signal, progressed) => new Merge(options, signal, progressed).run(journals),
    mergedUpTo: async (id) => decodeMark((await options.registry.store.get(journalMarkKey(id)))?.value).upTo,
  }
}
