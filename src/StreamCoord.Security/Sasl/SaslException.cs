namespace StreamCoord.Security;

/// <summary>Authentication failed. The message is safe to send to the client: it reveals neither secrets nor which users exist.</summary>
public sealed class SaslException(string message) : Exception(message)
{
    /// <summary>Whether the credentials could not be checked, so that the same ones may succeed later.</summary>
    public bool IsRetriable { get; init; }

    /// <summary>What the log may say beyond the message, such as the names of the silo's files and keys.</summary>
    public string? Cause { get; init; }

    /// <summary>The message and the cause.</summary>
    public string ForLog => Cause is null ? Message : $"{Message} Cause: {Cause}";
}
