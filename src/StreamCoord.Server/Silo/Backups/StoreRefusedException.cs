namespace StreamCoord.Silo.Backups;

/// <summary>A store has refused the credentials or does not know the location, so a retry will not help.</summary>
internal sealed class StoreRefusedException(string message, Exception cause) : IOException(message, cause);
