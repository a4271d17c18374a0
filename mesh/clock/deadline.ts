/** Rejects with `late()` when the promise takes longer; what it was doing is not stopped. */
export function within<T>(timeoutMs: number, promise: Promise<T>, late: () => Error): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(late()), timeoutMs)
    promise.then(resolve, reject).then(() => clearTimeout(timer))
  })
}
