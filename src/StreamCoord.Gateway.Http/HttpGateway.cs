using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Consumers;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Errors;
using StreamCoord.Gateway.Http.Events;
using StreamCoord.Gateway.Http.Groups;
using StreamCoord.Gateway.Http.Produce;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Gateway.Http.SchemaRegistry;
using StreamCoord.Gateway.Http.Transactions;
using StreamCoord.Gateway.Http.ZNodes;
using StreamCoord.Memory;
using StreamCoord.Security;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// StreamCoord's HTTP API: record reads, streams, imports and the znode tree under /v1, topics and produce compatible with the Confluent
/// REST Proxy v3, and the OpenAPI document at /openapi/v1.json.
/// </summary>
public static class HttpGateway
{
    /// <summary>
    /// Registers the gateway. The host provides <see cref="IGrainFactory"/>, <see cref="ICoordination"/>, <see cref="IServerCommands"/>,
    /// <see cref="Brokers.IBroker"/>, <see cref="Brokers.IBrokers"/>, <see cref="StreamCoord.Backups.IBackups"/>, the
    /// <see cref="ZNodeOptions"/>, <see cref="ClusterIdentity"/>, <see cref="TimeProvider"/>, <see cref="Security.UserDirectory"/>,
    /// <see cref="Security.ISecurityStore"/> and <see cref="Security.AuthorizationOptions"/>.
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
        services.AddSingleton<ErrorMiddleware>();
        services.AddSingleton<HttpAuthentication>();
        services.AddSingleton<LoginTickets>();
        services.AddSingleton<LoginResource>();
        services.AddSingleton<QuotaResource>();
        services.AddSingleton<LiveResource>();
        services.AddSingleton<RequestSource>();
        services.TryAddSingleton<ClientQuotas>();
        services.AddSingleton<HttpQuotas>();
        services.AddSingleton<HeardTopics>();
        services.AddSingleton<PartitionAppenders>();
        services.AddSingleton<PartitionReads>();
        services.AddSearch();
        services.AddSingleton<RecordPageResource>();
        services.AddSingleton<RecordStreamResource>();
        services.AddSingleton<RecordImportResource>();
        services.AddSingleton<RecordDeletionResource>();
        services.AddSingleton<ClusterResource>();
        services.AddSingleton<TopicResource>();
        services.AddSingleton<TopicConfigResource>();
        services.AddSingleton<BrokerResource>();
        services.AddSingleton<BrokerConfigResource>();
        services.AddSingleton<ReplicaResource>();
        services.AddSingleton<ReassignmentResource>();
        services.AddSingleton<DrainResource>();
        services.AddSingleton<QuorumResource>();
        services.AddSingleton<UncleanElectionResource>();
        services.AddSingleton<BackupResource>();
        services.AddSingleton<GroupReader>();
        services.AddSingleton<ConsumerGroupResource>();
        services.AddSingleton<ConsumerLagResource>();
        services.AddSingleton<GroupChangeResource>();
        services.AddSingleton<PartitionInspectionResource>();
        services.AddSingleton<AclResource>();
        services.AddSingleton<UserResource>();
        services.AddSingleton<ProduceResource>();
        services.AddSingleton<ProduceBatchResource>();
        services.AddSingleton<V2ServiceResource>();
        services.AddSingleton<V2TopicResource>();
        services.AddSingleton<V2ProduceResource>();
        services.AddSingleton<MemoryBudget>();
        services.AddSingleton<ConsumerInstances>();
        services.AddSingleton<V2ConsumerResource>();
        services.AddSingleton<V2SubscriptionResource>();
        services.AddSingleton<V2PositionResource>();
        services.AddSingleton<V2RecordResource>();
        services.AddSingleton<TopicAccess>();
        services.AddSingleton<StreamSlots>();
        services.AddSingleton<ZNodeRequests>();
        services.AddSingleton<ZNodeResource>();
        services.AddSingleton<ZNodeWatchResource>();
        services.AddSingleton<ZNodeMultiResource>();
        services.AddSingleton<TransactionProducers>();
        services.AddSingleton<TransactionResource>();
        services.AddSingleton<SessionResource>();
        services.AddSingleton<CommandResource>();
        services.AddInspection();
        return services.AddOpenApi("v1", options => options
                .AddDocumentTransformer(
                    (document, _, _) =>
                    {
                        ApiDescriber.DescribeDocument(document);
                        return Task.CompletedTask;
                    }
                )
                .AddOperationTransformer(
                    (operation, context, _) =>
                    {
                        ApiDescriber.DescribeOperation(operation, context);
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
        app.UseRequestDecompression();
        LiveResource live = app.Services.GetRequiredService<LiveResource>();
        app.Use(next => live.Pipeline = context => errors.InvokeAsync(context, async admitted =>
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
        BodyMemory bodies = app.Services.GetRequiredService<BodyMemory>();
        app.Use(next => context => bodies.ServeAsync(context, next));
        app.MapRecords();
        app.MapSearch();
        app.MapFigures();
        app.MapTopics();
        app.MapBrokers();
        app.MapResizing();
        app.MapBackups();
        app.MapReplicas();
        app.MapGroups();
        app.MapAcls();
        app.MapUsers();
        app.MapLogin();
        app.MapQuotas();
        app.MapLive();
        app.MapProduce();
        app.MapV2Topics();
        app.MapV2Consumers();
        app.MapZNodes();
        app.MapInspection();
        app.MapCommands();
        app.MapSchemaRegistry();
        app.MapOpenApi();
        return app;
    }
}
