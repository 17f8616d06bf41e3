using Microsoft.Extensions.Options;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// POST /v3/clusters/{cluster_id}/topics/{topic}/records: produces one record or a stream of records. The 200 response has one report per
/// record, in order, each with its own error code. Thread-safe.
/// </summary>
internal sealed class ProduceResource(
    IGrainFactory grains,
    ClusterIdentity cluster,
    PartitionAppenders appenders,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task PostAsync(HttpContext context)
    {
        RequestParameters.RequireCluster(context, cluster);
        string name = RequestParameters.WritableTopic(context);
        JsonBody.RequireJson(context.Request);
        TopicDescription topic = await TopicLookup.DescribeOrCreateAsync(grains, context, name);
        var producer = new TopicProducer(context.Complete(topic), appenders, time, new SchemaResolver(context, topic.Name));
        var input = new JsonObjectStream(context.Request.BodyReader, options.Value.RequestBodyBytesMax);
        var produce = new StreamedProduce(producer, cluster.ClusterId, topic.Name, options.Value);
        context.Response.ContentType = "application/json";
        await produce.RunAsync(input, context.Response.BodyWriter, context.RequestAborted);
    }
}
