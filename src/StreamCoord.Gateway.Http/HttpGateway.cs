using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Microsoft.OpenApi;
using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http.Clients;
using StreamCoord.Gateway.Http.Cluster;
using StreamCoord.Gateway.Http.Explanations;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Gateway.Http.Mirrors;
using StreamCoord.Gateway.Http.Queues;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Gateway.Http.Security;
using StreamCoord.Gateway.Http.Tables;
using StreamCoord.Gateway.Http.Topics;
using StreamCoord.Gateway.Http.Undo;
using StreamCoord.Gateway.Http.V2;
using StreamCoord.Gateway.Http.ZNodes;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// StreamCoord's HTTP API: its own routes under /v1, those of the Confluent REST Proxy and schema registry, Iceberg's catalog, and
/// the OpenAPI document at /openapi/v1.json.
/// </summary>
public static class HttpGateway
{
    /// <summary>
    /// Registers the gateway. The host provides <see cref="IGrainFactory"/>, <see cref="ICoordination"/>, <see cref="IServerCommands"/>,
    /// <see cref="Brokers.IBroker"/>, <see cref="Brokers.IBrokers"/>, <see cref="StreamCoord.Backups.IBackups"/>, the
    /// <see cref="ZNodeOptions"/>, <see cref="ClusterIdentity"/>, <see cref="TimeProvider"/>, <see cref="UserDirectory"/>,
    /// <see cref="ISecurityStore"/> and <see cref="AuthorizationOptions"/>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="options">Limits and timeouts. <see cref="HttpGatewayOptionsValidator"/> is registered to validate them.</param>
    public static IServiceCollection AddHttpGateway(this IServiceCollection services, HttpGatewayOptions options)
    {
        services.AddSingleton(Options.Create(options));
        services.AddSingleton<IValidateOptions<HttpGatewayOptions>, HttpGatewayOptionsValidator>();
        services.TryAddSingleton(_ => new RequestMemory(RequestMemory.DefaultBytesMax, RequestMemory.DefaultPatience));
        services.AddSingleton<BodyMemory>();
        services.AddBodyDecompression();
        services.AddCors();
        services.AddSingleton<ErrorMiddleware>();
        services.AddSingleton<HttpAuthentication>();
        services.AddSingleton<LoginTickets>();
        services.AddSingleton<InnerRequests>().AddSingleton<LiveResource>().AddSingleton<Conditions>();
        services.AddSingleton<RequestSource>();
        services.TryAddSingleton<ClientQuotas>();
        services.AddSingleton<HttpQuotas>();
        services.AddSingleton<HeardTopics>();
        services.AddSingleton<PartitionReads>();
        services.AddSingleton<TopicAccess>();
        services.AddSingleton<StreamSlots>();
        services.AddRecordRoutes();
        services.AddTopicRoutes();
        services.AddTableRoutes();
        services.AddUndoRoutes();
        services.AddGroupRoutes();
        services.AddClusterRoutes();
        services.AddSecurityRoutes();
        services.AddV2Routes();
        services.AddZNodeRoutes();
        services.AddExplanationRoutes();
        // Most generators of clients cannot read OpenAPI 3.2, which is the default.
        services.Configure<OpenApiOptions>("v1", options => options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1);
        return services.AddOpenApi("v1", options => options.AddDocumentTransformer(
                (document, context, _) =>
                {
                    ApiDescriber.Describe(document, context.DescriptionGroups);
                    return Task.CompletedTask;
                }
            ));
    }

    /// <summary>
    /// Maps the gateway's endpoints and adds its error handling and body limit middleware, which apply to the whole application.
    /// </summary>
    public static WebApplication MapHttpGateway(this WebApplication app)
    {
        HttpAuthentication callers = app.Services.GetRequiredService<HttpAuthentication>();
        HttpQuotas quotas = app.Services.GetRequiredService<HttpQuotas>();
        RequestSource sources = app.Services.GetRequiredService<RequestSource>();
        ErrorMiddleware errors = app.Services.GetRequiredService<ErrorMiddleware>();
        long bodyBytesMax = app.Services.GetRequiredService<IOptions<HttpGatewayOptions>>().Value.RequestBodyBytesMax;
        app.Use(next =>
            context =>
            {
                RequestLimits.Apply(context, bodyBytesMax);
                ContentEncodings.ForgetLength(context);
                return next(context);
            }
        );
        if (sources.Origins is [_, ..] origins)
        {
            // Without credentials, so that a page logs in by itself and cannot use the console's cookie.
            app.UseCors(cors =>
                cors.WithOrigins(origins)
                    .AllowAnyMethod()
                    .AllowAnyHeader()
                    .WithExposedHeaders("*")
                    .SetPreflightMaxAge(TimeSpan.FromMinutes(10))
            );
        }
        app.UseRequestDecompression();
        InnerRequests inner = app.Services.GetRequiredService<InnerRequests>();
        app.Use(next => inner.Pipeline = context => errors.InvokeAsync(context, async admitted =>
                {
                    ContentEncodings.RequirePlain(admitted);
                    sources.Admit(admitted);
                    await callers.AdmitAsync(admitted);
                    if (RequestSource.IsChange(admitted))
                    {
                        Origin.Current = HttpOrigins.Of(admitted);
                    }
                    await quotas.ServeAsync(admitted, next);
                }));
        Conditions conditions = app.Services.GetRequiredService<Conditions>();
        app.Use(next => context => conditions.ServeAsync(context, next));
        BodyMemory bodies = app.Services.GetRequiredService<BodyMemory>();
        app.Use(next => context => bodies.ServeAsync(context, next));
        app.Use(next =>
            context =>
            {
                InvalidateFiguresAfterChange(context);
                return next(context);
            }
        );
        app.MapRecordRoutes();
        app.MapTopicRoutes();
        app.MapGroupRoutes();
        app.MapQueueRoutes();
        app.MapMirrorRoutes();
        app.MapTierRoutes();
        app.MapTableRoutes();
        app.MapUndoRoutes();
        app.MapClusterRoutes();
        app.MapClientRoutes();
        app.MapSecurityRoutes();
        app.MapV2Routes();
        app.MapZNodeRoutes();
        app.MapExplanationRoutes();
        app.MapLive();
        app.MapSchemaRegistry();
        app.MapOpenApi();
        return app;
    }

    // Producers and consumers are left out: their requests are so frequent that no snapshot would be shared.
    private static void InvalidateFiguresAfterChange(HttpContext context)
    {
        HttpRequest request = context.Request;
        if (
            !HttpMethods.IsGet(request.Method)
            && RecordTransfer.Of(context.GetEndpoint()) is null
            && !ApiVersions.IsV2(request.Path)
            && !request.RouteValues.ContainsKey("instance")
            && request.RouteValues.Keys.Any(name => name is "topic" or "group" or "broker")
            && context.RequestServices.GetService<IClusterFigures>() is { } figures
        )
        {
            context.Response.OnStarting(() =>
            {
                if (context.Response.StatusCode < StatusCodes.Status400BadRequest)
                {
                    figures.Invalidate();
                }
                return Task.CompletedTask;
            });
        }
    }
}
