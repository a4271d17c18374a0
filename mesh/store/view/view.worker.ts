import { collectAfterMessages } from '../../thread/collect.ts'
import { BlockUsage } from './block-usage.ts'
import { ViewCompaction } from './compaction.ts'
import { ViewDatabase } from './database.ts'
import { ViewImages, ViewImport } from './image-pages.ts'
import { ViewIndexer } from './indexer.ts'
import { ViewOperations } from './operations.ts'

/** One call of a method of one of the classes that work on the view's file, answered in order. */
interface ViewRequest {
  id: number
  call: string
  args: unknown[]
}

type ViewResponse = { id: number; result: unknown } | { id: number; error: string }

declare const self: Worker

let parts: object[] = []

collectAfterMessages(self)
self.onmessage = ({ data }: MessageEvent<ViewRequest>) => {
  try {
    self.postMessage({ id: data.id, result: answer(data) } satisfies ViewResponse)
  } catch (error) {
    self.postMessage({ id: data.id, error: (error as Error).message } satisfies ViewResponse)
  }
}

function answer({ call, args }: ViewRequest): unknown {
  if (call === 'open') {
    const view = new ViewDatabase(args[0] as string)
    const { database } = view
    const images = [new ViewImages(args[0] as string), new ViewImport(database)]
    parts = [
      view,
      new ViewIndexer(database),
      new BlockUsage(database),
      new ViewCompaction(database),
      new ViewOperations(database),
      ...images,
    ]
    return undefined
  }
  const part = parts.find((one) => call in one)
  if (part === undefined) throw new Error(`an open view does not support ${call}`)
  return (part as Record<string, (...args: unknown[]) => unknown>)[call]!(...args)
}
