import { existsSync, mkdirSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { output } from '../lab/command.ts'
import { until } from '../lab/until.ts'
import type { OutsideHost } from './outside-host.ts'

const version = '26.4.7'
const sha256 = 'aca60ab72ae4d67adc6b8fe7fca5e08d16a6bb5e4a4f2ebb54050e3f5503fd2b'
const port = 8443
export const password = 'only-for-this-test'

async function archive(): Promise<string> {
  const folder = cacheDirectory('keycloak')
  const path = join(folder, `keycloak-quarkus-dist-${version}.tar.gz`)
  const artifact = `-Dartifact=org.keycloak:keycloak-quarkus-dist:${version}:tar.gz`
  if (!existsSync(path))
    await output(['mvn', '-B', '-q', 'dependency:copy', artifact, `-DoutputDirectory=${folder}`], {
      timeoutMs: 600_000,
    })
  if (Bun.SHA256.hash(await Bun.file(path).bytes(), 'hex') !== sha256)
    throw new Error(`${path} has a wrong checksum: delete it`)
  return path
}

/** Keycloak's own distribution. It needs Java, and Maven for the download. */
export class Keycloak {
  private constructor(
    private readonly outside: OutsideHost,
    private readonly javaPid: number,
  ) {}

  static async start(outside: OutsideHost): Promise<Keycloak> {
    const home = outside.path('keycloak')
    mkdirSync(home)
    await output(['tar', '-xf', await archive(), '-C', home, '--strip-components=1'])
    await outside.certify()
    const script = join(home, 'bin/kc.sh')
    const env = {
      JAVA_OPTS_APPEND: `-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=${outside.write('hosts', `127.0.0.1 localhost ${hostname()}`)}`,
      KC_BOOTSTRAP_ADMIN_USERNAME: 'admin',
      KC_BOOTSTRAP_ADMIN_PASSWORD: password,
      KC_HTTPS_CERTIFICATE_FILE: outside.path('tls.crt'),
      KC_HTTPS_CERTIFICATE_KEY_FILE: outside.path('tls.key'),
    }
    await output(outside.host.command([script, 'build', '--db=dev-file']), { env, timeoutMs: 600_000 })
    const command = [script, 'start', '--optimized', '--cache=local', '--hostname-strict=false']
    // The script runs Java as a child. In a PID namespace, both end when the outside host closes.
    await outside.serve(port, ['unshare', '--pid', '--mount-proc', '--kill-child', ...command], env)
    const listener = await outside.host.output(['ss', '-Hltnp', `sport = ${port}`])
    const keycloak = new Keycloak(outside, Number(/pid=(\d+)/.exec(listener)![1]))
    await until('Keycloak responds', () => keycloak.admin('GET', '').then(Boolean, () => false))
    return keycloak
  }

  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    process.kill(this.javaPid, name)
  }

  get origin(): string {
    return `https://${this.outside.address}:${port}`
  }

  tokens(
    realm: string,
    client: string,
    user: string,
  ): Promise<Record<'id_token' | 'access_token' | 'refresh_token', string>> {
    const form = `grant_type=password&scope=openid&client_id=${client}&username=${user}&password=${password}`
    return this.#request(`/realms/${realm}/protocol/openid-connect/token`, '-d', form)
  }

  /** `path` is below /admin/realms. */
  async admin<Result>(method: string, path: string, body?: object): Promise<Result> {
    const { access_token: token } = await this.tokens('master', 'admin-cli', 'admin')
    return this.#request(
      `/admin/realms${path}`,
      '-X',
      method,
      '--oauth2-bearer',
      token,
      ...(body ? ['--json', JSON.stringify(body)] : []),
    )
  }

  async #request<Result>(path: string, ...flags: string[]): Promise<Result> {
    const { exitCode, stdout, stderr } = await this.outside.curl(
      '--fail-with-body',
      '--cacert',
      this.outside.path('ca.crt'),
      ...flags,
      this.origin + path,
    )
    if (exitCode !== 0) throw new Error(`${path}: ${stderr}${stdout}`)
    return JSON.parse(stdout || 'null')
  }
}
