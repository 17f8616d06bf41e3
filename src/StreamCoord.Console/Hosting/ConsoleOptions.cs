using System.Net;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>How the console reaches the HTTP API.</summary>
/// <param name="CreateHandler">Creates the connections for one browser, given its address.</param>
public sealed record ConsoleOptions(Func<IPAddress, HttpMessageHandler> CreateHandler)
{
    /// <summary>The API's address. Null uses the host name that the browser asked for, so that the API can check it.</summary>
    public Uri? Api { get; init; }

    /// <summary>Sends no changes, even if the API would accept them.</summary>
    public bool IsReadOnly { get; init; }
}
