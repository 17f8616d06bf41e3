using Microsoft.Extensions.Options;

namespace StreamCoord.Client;

/// <summary>
/// TLS and authentication options for silos with <c>StreamCoord:Orleans:Security=Ssl</c>. Every connection uses TLS. Each new connection
/// reads these options and their files again.
/// </summary>
public sealed class ClientSecurityOptions
{
    private const int TextLengthMax = 1_024;

    // Guards _configured, and the changes that ReadLogin makes.
    private readonly Lock _gate = new();
    private Func<ClientSecurityOptions?>? _readConfiguration;

    // The login that the configuration had when it was last read.
    private (string? User, string? Password) _configured;

    /// <summary>A PEM file with the CA certificates that validate the silos' certificates. Null for the system trust store.</summary>
    public string? CaPath { get; set; }

    /// <summary>The name that every silo's certificate must contain. Null to require the gateway's host name or address.</summary>
    public string? ServerName { get; set; }

    /// <summary>
    /// A PEM file with the client certificate and its chain, for silos with <c>StreamCoord:Orleans:ClientAuth</c>. Null for none.
    /// </summary>
    public string? CertificatePath { get; set; }

    /// <summary>The key of <see cref="CertificatePath"/> in a PEM file, without a password. Null when it is in the same file.</summary>
    public string? KeyPath { get; set; }

    /// <summary>The user name, from the same accounts that Kafka clients use. Null to authenticate by certificate.</summary>
    public string? User { get; set; }

    /// <summary>The password of <see cref="User"/>. It can be changed while the app runs.</summary>
    public string? Password { get; set; }

    /// <summary>Lets later changes of a configuration replace the user and the password.</summary>
    internal void Follow(Func<ClientSecurityOptions?> readConfiguration)
    {
        _readConfiguration = readConfiguration;
        _configured = FindConfigured() ?? default;
    }

    /// <summary>Returns the current user and password, which are empty if there are none.</summary>
    internal (string User, string Password) ReadLogin()
    {
        lock (_gate)
        {
            if (FindConfigured() is { } login && login != _configured)
            {
                (User, Password) = _configured = login;
            }
            return (User ?? "", Password ?? "");
        }
    }

    /// <summary>Returns an error message if the options are invalid, otherwise null.</summary>
    internal string? Check() =>
        (User is null) != (Password is null)
            ? $"{nameof(User)} and {nameof(Password)} must be set together. Omit both to authenticate by certificate."
        : User is { Length: 0 or > TextLengthMax } || Password is { Length: > TextLengthMax }
            ? $"{nameof(User)} must have 1 to {TextLengthMax} characters, {nameof(Password)} up to {TextLengthMax}."
        : KeyPath is not null && CertificatePath is null ? $"{nameof(KeyPath)} has no effect without {nameof(CertificatePath)}."
        : (FindObstacle(CaPath) ?? FindObstacle(CertificatePath) ?? FindObstacle(KeyPath)) is { } obstacle
            ? $"{obstacle} {nameof(CaPath)}, {nameof(CertificatePath)} and {nameof(KeyPath)} must be PEM files."
        : null;

    private static string? FindObstacle(string? path)
    {
        try
        {
            (path is null ? null : File.OpenHandle(path))?.Dispose();
            return null;
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException or ArgumentException)
        {
            return $"The file '{path}' does not exist.";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"The file '{path}' cannot be read: {failure.Message}";
        }
    }

    // A configuration may be incomplete while it is being rewritten. The last login then remains.
    private (string? User, string? Password)? FindConfigured()
    {
        try
        {
            return _readConfiguration?.Invoke() is { Password.Length: <= TextLengthMax } found
                ? (found.User ?? User, found.Password)
                : null;
        }
        catch (Exception failure) when (failure is OptionsValidationException or InvalidOperationException)
        {
            return null;
        }
    }
}
