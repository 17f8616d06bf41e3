namespace StreamCoord.Tables;

/// <summary>A table cannot be read or written now. The message is for its operator.</summary>
internal sealed class TableException(string message, Exception? cause = null) : IOException(message, cause);
