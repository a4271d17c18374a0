import { createHash } from 'node:crypto'
import { Client, type ConnectConfig, type FileEntryWithStats, type SFTPWrapper, type Stats } from 'ssh2'
import { within } from '../../../../../mesh/clock/deadline.ts'
import { connectTo } from '../../../../../mesh/outbound/connect.ts'
import { readSecretText } from '../../../../framework/command/secret-file.ts'
import type { Address } from './address.ts'
import type { Credentials } from './credentials.ts'
import { type Destination, destinationTimeoutMs, parentsOf, partialName } from './destination.ts'

type SftpAddress = Address & { kind: 'sftp' }

/** SSH_FX_NO_SUCH_FILE. */
const noSuchFile = 2
const connectMs = 30_000
const readBytes = 128 * 1024

/** Logs in if the server's host key matches the credentials. The folder must exist. */
export async function sftpAt(address: SftpAddress, credentials: Credentials): Promise<Destination> {
  const client = new Client()
  if (!credentials.SFTP_KEY_FILE && !credentials.SFTP_KEY && !credentials.SFTP_PASSWORD)
    throw new Error('its credentials need SFTP_KEY_FILE or SFTP_PASSWORD')
  const privateKey = credentials.SFTP_KEY_FILE
    ? await readSecretText(credentials.SFTP_KEY_FILE, 'SFTP_KEY_FILE')
    : credentials.SFTP_KEY
  const sock = await connectTo(address.host, address.port, AbortSignal.timeout(connectMs))
  try {
    await logIn(client, { sock, privateKey }, address, credentials)
    const sftp = await call<SFTPWrapper>((done) => client.sftp(done))
    // Each pending call gets the error too.
    sftp.on('error', () => {})
    return { ...filesOf(sftp, address.path), close: () => void client.end() }
  } catch (error) {
    sock.destroy()
    throw error
  }
}

async function logIn(
  client: Client,
  { sock, privateKey }: ConnectConfig,
  { user }: SftpAddress,
  credentials: Credentials,
): Promise<void> {
  const { SFTP_KEY_PASSPHRASE: passphrase, SFTP_PASSWORD: password } = credentials
  const trusted = credentials.SFTP_HOST_KEY?.split(/[\s,]/) ?? []
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const hostVerifier = (key: Buffer) => {
    const fingerprint = `SHA256:${createHash('sha256').update(key).digest('base64').replace('=', '')}`
    if (trusted.includes(fingerprint) || trusted.includes(key.toString('base64'))) return true
    reject(
      new Error(
        `the server presented the host key ${fingerprint}: if that key is correct, set it as SFTP_HOST_KEY in the credentials`,
      ),
    )
    return false
  }
  client.on('ready', resolve).on('close', () => reject(new Error('the server closed the connection')))
  client.on('error', (error) => {
    const isRefused = error.level === 'client-authentication'
    reject(
      isRefused ? new Error(`authentication failed for ${user}: check the key or password in the credentials`) : error,
    )
  })
  let hasSentPassword = false
  client.on('keyboard-interactive', (_name, _instructions, _language, prompts, respond) => {
    // A round without prompts only shows a message.
    if (prompts.length === 0) respond([])
    else if (hasSentPassword || prompts.length > 1 || prompts[0]!.echo)
      reject(new Error(`the server asks ${user} for more than the password: check the password, or use SFTP_KEY_FILE`))
    else {
      hasSentPassword = true
      respond([password!])
    }
  })
  client.connect({
    sock,
    username: user,
    privateKey,
    passphrase,
    password,
    tryKeyboard: Boolean(password),
    hostVerifier,
    readyTimeout: connectMs,
  })
  client.setNoDelay(true)
  await promise
}

function filesOf(sftp: SFTPWrapper, folder: string): Destination {
  const pathOf = (name: string) => `${folder}/${name}`
  const remove = (name: string) =>
    call((done) => sftp.unlink(pathOf(name), done)).catch((error) => {
      if (error.code !== noSuchFile) throw error
    })
  const entriesOf = (below: string) =>
    call<FileEntryWithStats[]>((done) => sftp.readdir(below === '' ? folder : pathOf(below), done)).catch((error) => {
      if (error.code !== noSuchFile) throw error
      if (below === '') throw new Error('the server has no such folder: create it')
      return []
    })
  const sizeOf = (name: string) =>
    call<Stats>((done) => sftp.stat(pathOf(name), done)).then(
      ({ size }) => size,
      (error): undefined => {
        if (error.code !== noSuchFile) throw error
      },
    )
  return {
    sizeOf,
    list: async (below = '') =>
      (await entriesOf(below)).flatMap(({ filename, attrs }) =>
        attrs.isFile() ? [{ name: filename, sizeBytes: attrs.size }] : [],
      ),
    folders: async (below) =>
      (await entriesOf(below)).flatMap(({ filename, attrs }) => (attrs.isDirectory() ? filename : [])),
    async *read(name, { start, end } = { start: 0, end: Number.POSITIVE_INFINITY }) {
      const handle = await call<Buffer>((done) => sftp.open(pathOf(name), 'r', done))
      try {
        for (let at = start; at < end;) {
          const buffer = Buffer.alloc(Math.min(readBytes, end - at))
          const count = await call<number>((done) => sftp.read(handle, buffer, 0, buffer.length, at, done))
          if (count === 0) return
          at += count
          yield buffer.subarray(0, count)
        }
      } finally {
        // If this fails, the handle ends with the connection.
        call((done) => sftp.close(handle, done)).catch(() => {})
      }
    },
    async write(name, chunks) {
      const parents = parentsOf(name)
      if (parents.length > 0 && (await sizeOf(parents.at(-1)!)) === undefined) {
        // SFTP has no error code for a folder that exists. Any other problem also fails the write.
        for (const parent of parents)
          await call((done) => sftp.mkdir(pathOf(parent), { mode: 0o700 }, done)).catch(() => {})
      }
      const partial = partialName(name)
      const handle = await call<Buffer>((done) => sftp.open(pathOf(partial), 'wx', 0o600, done))
      try {
        let at = 0
        for await (const chunk of chunks) {
          await call((done) => sftp.write(handle, Buffer.from(chunk), 0, chunk.byteLength, at, done))
          at += chunk.byteLength
        }
        await call((done) => sftp.close(handle, done))
        // An SFTP rename does not overwrite an existing file.
        await remove(name)
        await call((done) => sftp.rename(pathOf(partial), pathOf(name), done))
      } catch (error) {
        // If this fails too, the partial file is removed after the next snapshot.
        await remove(partial).catch(() => {})
        throw error
      }
    },
    remove,
  }
}

function call<T = void>(begin: (done: (error?: Error | null, result?: T) => void) => unknown): Promise<T> {
  const answer = new Promise<T>((resolve, reject) =>
    begin((error, result) => (error ? reject(error) : resolve(result!))),
  )
  return within(
    destinationTimeoutMs,
    answer,
    () => new Error(`the server did not respond within ${destinationTimeoutMs / 1000} s`),
  )
}
