namespace StreamCoord.Server;

/// <summary>The options of a <see cref="StreamCoordServer"/>. Environment variables and configuration files are not read.</summary>
public sealed class StreamCoordServerOptions
{
    /// <summary>A data directory that outlives the server. By default, a temporary one is deleted on dispose.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>Silo options by key, without the <c>StreamCoord:</c> prefix, such as <c>Topics:DefaultPartitions</c>.</summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The server's clock. It must advance by itself, because the server retries on timers.</summary>
    public TimeProvider TimeProvider { get; set; } = TimeProvider.System;

    /// <summary>Receives each log line, on any thread. By default, nothing is printed.</summary>
    public Action<string>? Log { get; set; }

    /// <summary>Adds or replaces services after the server has registered its own.</summary>
    public Action<IServiceCollection>? ConfigureServices { get; set; }
}
