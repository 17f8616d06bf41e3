namespace StreamCoord;

/// <summary>An invariant was violated, which indicates a bug. Never catch it and continue.</summary>
internal sealed class InvariantBrokenException : Exception
{
    /// <summary>Creates the exception without a message.</summary>
    public InvariantBrokenException() { }

    /// <summary>Creates the exception with the violated condition.</summary>
    public InvariantBrokenException(string message)
        : base(message) { }

    /// <summary>Creates the exception with the violated condition and its cause.</summary>
    public InvariantBrokenException(string message, Exception innerException)
        : base(message, innerException) { }
}
