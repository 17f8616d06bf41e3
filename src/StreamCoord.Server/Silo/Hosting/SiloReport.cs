using System.Runtime.InteropServices;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Cluster;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <inheritdoc cref="ISiloDiagnostics"/>
internal sealed class SiloReport(NodeId node, SiloOptionsSet options, RecentLog log) : ISiloDiagnostics
{
    public SiloDiagnostics Read() =>
        new(
            node.Value,
            HelpText.Version,
            $"{RuntimeInformation.FrameworkDescription}, {RuntimeInformation.OSDescription}, {RuntimeInformation.ProcessArchitecture}, "
                + $"{Environment.ProcessorCount} cores",
            options.Given,
            log.Lines
        );
}
