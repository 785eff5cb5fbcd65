@rem Scripts in package.json begin with "exec", which a POSIX shell needs to pass signals on. Windows lacks that command.
@%*
