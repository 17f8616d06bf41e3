namespace StreamCoord.Backups;

/// <summary>The result of starting a backup. Immutable.</summary>
/// <param name="Error">
/// <see cref="ErrorCode.None"/>; <see cref="ErrorCode.ConcurrentTransactions"/> while another backup is recording its snapshot point;
/// <see cref="ErrorCode.LeaderNotAvailable"/> if part of the cluster is unreachable.
/// </param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Backup">The backup, which the caller must dispose; null on failure.</param>
internal sealed record BackupReply(ErrorCode Error, string? Message, IBackup? Backup);
