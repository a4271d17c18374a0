/** What a promise is rejected with. */
export function failureOf(promise: Promise<unknown>): Promise<Error> {
  return promise.then(
    () => new Error('nothing was refused'),
    (error: Error) => error,
  )
}

export const messageOf = async (promise: Promise<unknown>): Promise<string> => (await failureOf(promise)).message
