namespace StreamCoord.Backups;

/// <summary>A backup could not be completed.</summary>
internal sealed class BackupFailedException(string message) : Exception(message);
