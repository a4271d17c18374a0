"""Locks, appends and renames files on a shared volume, and reports each acknowledged round by UDP."""
import fcntl, os, signal, socket, sys, time

name = f"{os.environ['HOSTNAME']}.{os.urandom(3).hex()}"
collector = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
stopping = []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))


def report(text):
    try:
        collector.sendto(f'{name} {text}'.encode(), (sys.argv[1], 9000))
    except OSError:
        pass


def opened(path, flags=0):
    return os.open(f'/data/{path}', os.O_RDWR | os.O_CREAT | flags, 0o660)


try:
    # These stay open through every failover, and the log stays locked.
    log, counter = opened(f'{name}.log', os.O_APPEND), opened('counter')
    fcntl.flock(log, fcntl.LOCK_EX)
    number = 0
    while not stopping:
        number += 1
        began = time.monotonic()
        fcntl.lockf(counter, fcntl.LOCK_EX)
        locked = time.monotonic()
        count = int(os.pread(counter, 20, 0) or 0) + 1
        os.pwrite(counter, b'%20d' % count, 0)
        os.fsync(counter)
        fcntl.lockf(counter, fcntl.LOCK_UN)
        os.write(log, b'%d\n' % number)
        os.fsync(log)
        latest = opened(f'{name}.new')
        os.write(latest, b'%d' % number)
        os.fsync(latest)
        os.close(latest)
        try:
            os.rename(f'/data/{name}.new', f'/data/{name}.latest')
        except FileNotFoundError:
            # The dead server has renamed it, but its reply was lost. The test still checks the file's content.
            report('note got ENOENT from a repeated rename')
        if time.monotonic() - began > 5:
            report(f'note waited {locked - began:.0f} s for the lock, and {time.monotonic() - locked:.0f} s for the rest')
        report(f'ack {number} {count}')
        time.sleep(0.5)
except OSError as error:
    report(f'error {error} in line {error.__traceback__.tb_lineno}')
    raise
