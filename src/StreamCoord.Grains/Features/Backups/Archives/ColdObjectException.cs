namespace StreamCoord.Grains.Backups;

/// <summary>An object is in a store's archive class. It can be listed and deleted, but not read until an operator restores it.</summary>
internal sealed class ColdObjectException(string message, Exception cause) : IOException(message, cause);
