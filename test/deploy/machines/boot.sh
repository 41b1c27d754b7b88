#!/bin/sh
# Builds a machine's file system in memory, and boots systemd on it. machine.ts runs this as the first process of new
# namespaces, so the mounts, users and files disappear with that process.
# Usage: boot.sh SHARED-FOLDER ADDRESS NODE-PREFIX
set -eu
[ $$ = 1 ] || { echo "boot.sh must run in its own namespaces" >&2 && exit 2; }
shared=$1 address=$2 node=$3
umask 022

mount -t tmpfs -o mode=755 root "$shared/root"
cd "$shared/root"
mkdir -p dev etc home/alice mnt/backups mnt/test old opt/node proc root run srv sys usr var/lib var/log
mkdir -m 1777 tmp var/tmp
for name in bin sbin lib lib64; do ln -s "usr/$name" "$name"; done
for name in usr etc; do
  mkdir -p "layers/$name" "layers/$name-work"
  mount -t overlay -o "lowerdir=/$name,upperdir=layers/$name,workdir=layers/$name-work" overlay "$name"
done
mount -t tmpfs -o mode=755 local usr/local
mount -t tmpfs -o mode=755 units etc/systemd
mount --bind -o ro "$node" opt/node
mount --bind "$shared" mnt/test
mount --bind "$shared/backups" mnt/backups
mount --bind "$shared/homes/$address" home/alice

# The kernel's settings are read-only, because they belong to the real machine.
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount --bind "$CGROUP" sys/fs/cgroup
mount -t tmpfs -o mode=755 dev dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty /dev/fuse dev
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . old
cd /
umount --lazy /old
mount --make-rshared /

rm -f /etc/hostname /etc/hosts /etc/resolv.conf /etc/machine-id /etc/fstab
echo '/mnt/test/backups /mnt/backups none bind' >/etc/fstab
echo localhost >/etc/hostname
printf '127.0.0.1 localhost\n10.0.0.1 folio.example\n' >/etc/hosts
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
useradd --non-unique --uid 2000 --home-dir /home/alice alice
install -d -o alice -m 700 /home/alice
echo 'alice ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/alice
cp /mnt/test/npmrc /root/.npmrc
mkdir /usr/local/bin
ln -s /opt/node/bin/node /opt/node/bin/npm /usr/local/bin
# Stands in for `scp -r FILE... HOST:`.
cat >/usr/local/bin/scp <<'END'
#!/bin/bash
target=${!#}
exec cp "${@:1:$#-1}" "/mnt/test/homes/${target%:}/"
END
chmod +x /usr/local/bin/scp

# systemd only sees these units, so none of the real machine's services starts.
mkdir /etc/systemd/system
cd /etc/systemd/system
cp /usr/lib/systemd/system/systemd-journald.service /usr/lib/systemd/system/systemd-journald.socket .
printf '[Journal]\nReadKMsg=no\nAudit=\n' >../journald.conf
for name in sysinit basic multi-user; do printf '[Unit]\nWants=systemd-journald.service\n' >$name.target; done
exec env -i container=folio-test SYSTEMD_UNIT_PATH=/etc/systemd/system SYSTEMD_GENERATOR_PATH=/nonexistent \
  setpriv --bounding-set=-sys_module,-sys_time,-sys_rawio,-sys_boot,-audit_control,-audit_read,-syslog \
  /usr/lib/systemd/systemd --unit=multi-user.target
