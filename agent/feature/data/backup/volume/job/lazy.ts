export interface Lazy<T> {
  loaded?: T
  open(): Promise<T>
}

/** Loads at first use, and again after a failure. */
export function lazy<T>(load: () => Promise<T>): Lazy<T> {
  let opening: Promise<T> | undefined
  const result: Lazy<T> = {
    async open() {
      opening ??= load()
      const loaded = await opening.catch((error) => {
        opening = undefined
        throw error
      })
      result.loaded = loaded
      return loaded
    },
  }
  return result
}
