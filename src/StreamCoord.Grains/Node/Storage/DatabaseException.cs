namespace StreamCoord.Grains.Storage;

/// <summary>The database cannot be used in its current state. The message gives the reason and the remedy.</summary>
internal sealed class DatabaseException : Exception
{
    /// <summary>Creates the exception.</summary>
    public DatabaseException(string message)
        : base(message) { }

    /// <summary>Creates the exception with an inner exception.</summary>
    public DatabaseException(string message, Exception cause)
        : base(message, cause) { }
}
