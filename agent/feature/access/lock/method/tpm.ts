/** Seals the disk key with systemd-creds(1). PCR 7 is the Secure Boot state, which kernel updates do not change. */

const timeoutMs = 120_000

export const sealWithTpm = async (diskKey: Buffer): Promise<string> =>
  (await credentials(['encrypt', '--with-key=tpm2', '--tpm2-pcrs=7'], diskKey.toString('hex'))).replace(/\s/g, '')

export const unsealWithTpm = async (wrapped: string, signal: AbortSignal): Promise<Buffer> =>
  Buffer.from((await credentials(['decrypt'], wrapped, signal)).trim(), 'hex')

async function credentials(args: string[], input: string, signal?: AbortSignal): Promise<string> {
  if (Bun.which('systemd-creds') === null) throw new Error('systemd-creds is missing: install systemd 250 or later')
  const command = ['systemd-creds', ...args, '--name=skein-lock', '-', '-']
  const child = Bun.spawn(command, { stdin: Buffer.from(input), stderr: 'pipe', timeout: timeoutMs, signal })
  const [output, errors] = await Promise.all([new Response(child.stdout).text(), new Response(child.stderr).text()])
  if ((await child.exited) === 0) return output
  const reason = errors.trim().split('\n').at(-1) || 'no response'
  throw new Error(`the TPM failed (${reason}): check it with systemd-creds has-tpm2`)
}
