import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { output } from '../../../../../../test/lab/command.ts'
import { postgresShell } from '../../../../../../test/storage/databases.ts'

const tables = `
create table accounts(id integer primary key, balance integer, filler text); create index balances on accounts(balance);
create table counter(n integer); insert into counter values (0);
with recursive ids(id) as (select 0 union all select id + 1 from ids where id < 4999)
insert into accounts select id, 0, '${'x'.repeat(400)}' from ids;`

const transfer = `begin; update counter set n = n + 1;
update accounts set balance = balance - 1 where id = (select n * 37 % 5000 from counter);
update accounts set balance = balance + 1 where id = (select n * 101 % 4999 from counter); commit; select n from counter;`

const balanced = 'select n from counter where (select sum(balance) = 0 and count(*) = 5000 from accounts)'

/** The number of transactions of PostgreSQL and of SQLite. */
export type Counts = [number, number]

/** PostgreSQL and SQLite in one folder, moving money between accounts. Each run has its own PID and IPC namespaces. */
export class Bank implements Disposable {
  readonly #run = mkdtempSync(join(tmpdir(), 'skein-bank-'))

  constructor() {
    chmodSync(this.#run, 0o777)
    mkdirSync(join(this.#run, 'data'))
  }

  async create(folder: string): Promise<void> {
    await output(this.#command(folder, `psql -qc "${tables}"; sqlite3 data/db "pragma journal_mode=wal; ${tables}"`))
  }

  /** Recovers both databases, and throws unless they pass their checks. */
  async check(folder: string): Promise<Counts> {
    const script = `pg_amcheck --install-missing --heapallindexed -s public
      psql -Atc "${balanced}"; sqlite3 data/db "${balanced}; pragma integrity_check"`
    const result = await output(this.#command(folder, script))
    const [, postgres, sqlite] = /^(\d+)\n(\d+)\nok\n$/.exec(result) ?? []
    if (!sqlite) throw new Error(`the databases are damaged: ${result}`)
    return [Number(postgres), Number(sqlite)]
  }

  /** Writes until the returned function kills all processes. */
  write(folder: string): () => Promise<void> {
    for (const name of ['postgres', 'sqlite']) rmSync(join(this.#run, name), { force: true })
    const feed = `while sleep 0.05; do for i in 1 2 3 4 5; do echo "${transfer}"; done; done`
    const script = `${feed} | psql -qAt -v ON_ERROR_STOP=1 >postgres & ${feed} | sqlite3 -bail data/db >sqlite & read end`
    const child = Bun.spawn(this.#command(folder, script), { stdio: ['pipe', 'ignore', 'ignore'] })
    return async () => {
      await child.stdin.end()
      await child.exited
    }
  }

  /** By the current writers; 0 before their first commit. */
  acknowledged(): Counts {
    const last = (name: string) =>
      Bun.file(join(this.#run, name)).size &&
      Number(readFileSync(join(this.#run, name), 'utf8').split('\n').at(-2) ?? 0)
    return [last('postgres'), last('sqlite')]
  }

  [Symbol.dispose](): void {
    rmSync(this.#run, { recursive: true })
  }

  #command(folder: string, script: string): string[] {
    const settings =
      '-c max_wal_size=8MB -c min_wal_size=2MB -c shared_buffers=2MB -c recovery_init_sync_method=syncfs -c dynamic_shared_memory_type=sysv'
    const start = `${postgresShell(`${this.#run}/data`, this.#run)} set -e; : >log; INITDB=--wal-segsize=1; serve ${settings}`
    const isolated = 'unshare --ipc --pid --fork setpriv --reuid 65534 --regid 65534 --clear-groups'
    // Only root may enter the folders above an image.
    // A mount namespace that was created meanwhile keeps the image busy until the mount's directory is removed.
    const enter = `cd ${this.#run} && mount --bind "$0" data && trap 'umount data && rmdir data && mkdir data' EXIT && ${isolated} sh -c "$1"`
    return ['sh', '-c', enter, folder, `${start}\n${script}`]
  }
}
