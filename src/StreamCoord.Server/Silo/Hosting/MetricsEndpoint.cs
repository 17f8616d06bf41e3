using System.IO.Compression;
using System.IO.Pipelines;
using Microsoft.Extensions.Options;
using StreamCoord.Gateway.Http;
using StreamCoord.Grains.Figures;
using StreamCoord.Security;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Serves <c>GET /metrics</c>: the series of the topics, groups and users that the caller may see, followed by the response of
/// OpenTelemetry's exporter, which is the same for all callers. A team's member without Describe on the cluster gets only the former.
/// Thread-safe.
/// </summary>
internal sealed class MetricsEndpoint(
    UsageMetrics usage,
    HttpAuthentication authentication,
    IOptions<HttpGatewayOptions> gateway,
    AuthorizationOptions authorization
)
{
    private static readonly Endpoint WithCaller = new(null, new EndpointMetadataCollection(new CallerNeeded()), "/metrics");

    public static void Map(WebApplication application, AuthorizationOptions authorization)
    {
        MetricsEndpoint endpoint = ActivatorUtilities.CreateInstance<MetricsEndpoint>(application.Services, authorization);
        application
            .MapPrometheusScrapingEndpoint("/metrics", meterProvider: null, branch => branch.Use(endpoint.ServeAsync), optionsName: null)
            .WithMetadata(authorization.ProtectsMetadata ? [new CallerNeeded()] : []);
    }

    private static bool IsOpenMetrics(HttpContext context) =>
        context.Response.ContentType?.StartsWith("application/openmetrics-text", StringComparison.Ordinal) == true;

    private static bool IsTeamMember(HttpCaller? caller) =>
        caller?.Store.Current.Acls.Teams.All.Any(team => caller.Requester.Has(team.Principal)) == true;

    private static async Task<byte[]> ExportAsync(HttpContext context, RequestDelegate exporter)
    {
        using var exported = new MemoryStream();
        Stream body = context.Response.Body;
        (context.Response.Body, context.Request.Headers.AcceptEncoding) = (exported, default);
        try
        {
            await exporter(context);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
            return exported.ToArray();
        }
        finally
        {
            context.Response.Body = body;
        }
    }

    private static async Task WriteAsync(PipeWriter output, UsageReport report, byte[] exported, HttpContext context)
    {
        foreach (UsageMetric metric in UsageMetric.All)
        {
            UsageText.Write(output, metric, report, IsOpenMetrics(context));
            await output.FlushAsync(context.RequestAborted);
        }
        // OpenMetrics ends with a mark.
        await output.WriteAsync(exported, context.RequestAborted);
    }

    private async Task ServeAsync(HttpContext context, RequestDelegate exporter)
    {
        bool seesCluster = !authorization.ProtectsMetadata || context.AllowsCluster(AclOperation.Describe);
        if (!seesCluster && !IsTeamMember(context.Features.Get<HttpCaller>()))
        {
            context.RequireCluster(AclOperation.Describe);
        }
        bool takesGzip = context.Request.GetTypedHeaders().AcceptEncoding.Any(coding => coding.Value == "gzip" && coding.Quality is not 0);
        byte[] exported = await ExportAsync(context, exporter);
        HttpResponse response = context.Response;
        if (response.StatusCode != StatusCodes.Status200OK)
        {
            await response.Body.WriteAsync(exported, context.RequestAborted);
            return;
        }
        exported =
            seesCluster ? exported
            : IsOpenMetrics(context) ? "# EOF\n"u8.ToArray()
            : [];
        UsageReport report = usage.Measure();
        if (authentication.IsEnabled)
        {
            HttpCaller? caller = context.Features.Get<HttpCaller>() ?? await FindCallerAsync(context);
            report = report.ShownTo((type, name) => caller?.Allows(AclOperation.Describe, type, name) == true);
        }
        response.ContentLength = null;
        if (!takesGzip)
        {
            await WriteAsync(response.BodyWriter, report, exported, context);
            return;
        }
        response.Headers.ContentEncoding = "gzip";
        var compressed = PipeWriter.Create(new GZipStream(response.Body, CompressionLevel.Fastest, leaveOpen: true));
        try
        {
            await WriteAsync(compressed, report, exported, context);
        }
        finally
        {
            await compressed.CompleteAsync();
        }
    }

    // The other metrics are open, so a failed login, or ACLs that cannot be loaded during an outage, must not fail the scrape.
    private async Task<HttpCaller?> FindCallerAsync(HttpContext context)
    {
        Endpoint? routed = context.GetEndpoint();
        context.SetEndpoint(WithCaller);
        try
        {
            await authentication.AdmitAsync(context);
            return gateway.Value.RequiresLogin && context.Caller() == Principal.Anonymous ? null : context.Features.Get<HttpCaller>();
        }
        catch (RequestException)
        {
            return null;
        }
        finally
        {
            context.SetEndpoint(routed);
        }
    }
}
