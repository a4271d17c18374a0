# Writes, locks and renames files in /v until /stop exists, and prints each acknowledged number. Any error ends it.
use strict;
use Fcntl qw(:DEFAULT :flock);
use IO::Handle;

my $name = shift;
STDOUT->autoflush;
mkdir "/v/$name" or die "mkdir: $!";
sysopen(my $counter, '/v/counter', O_RDWR | O_CREAT) or die "open: $!";
for (my $number = 1; !-e '/stop'; $number++) {
  my ($fresh, $final) = ("/v/$name/fresh", "/v/$name/$number");
  open(my $file, '>', $fresh) or die "create: $!";
  syswrite($file, "$number\n") and $file->sync and close($file) or die "write: $!";
  # A request that was executed just before a power cut is sent again, and then finds its source gone.
  rename($fresh, $final) or -e $final or die "rename: $!";

  flock($counter, LOCK_EX) or die "lock: $!";
  sysseek($counter, 0, 0) and defined sysread($counter, my $count, 20) or die "read: $!";
  sysseek($counter, 0, 0) and syswrite($counter, $count + 1) and $counter->sync or die "count: $!";
  flock($counter, LOCK_UN) or die "unlock: $!";
  print "$number\n";
  select(undef, undef, undef, 0.05);
}
print "done\n";
