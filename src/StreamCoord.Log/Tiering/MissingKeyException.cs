namespace StreamCoord.Log.Tiering;

/// <summary>An object or archive is encrypted with a key that the reader lacks. It may be intact.</summary>
public sealed class MissingKeyException(string message) : IOException(message);
