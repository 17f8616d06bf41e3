using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>The options and the latest log lines of the silo that hosts the gateway. Thread-safe.</summary>
internal interface ISiloDiagnostics
{
    SiloDiagnostics Read();
}
