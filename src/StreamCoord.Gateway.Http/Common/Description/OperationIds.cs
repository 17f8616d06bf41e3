using System.Text.RegularExpressions;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// OpenAPI operation ids, which generated clients use as method names. Uses the Confluent REST Proxy's id if there is one; otherwise
/// derives it from the method and path. Pure.
/// </summary>
internal static partial class OperationIds
{
    private static readonly Dictionary<string, string> OfConfluent = new()
    {
        ["GET v3/clusters"] = "listKafkaClusters",
        ["GET v3/clusters/{cluster}"] = "getKafkaCluster",
        ["POST v3/clusters/{cluster}/acls:batch"] = "batchCreateKafkaAcls",
        ["GET v3/clusters/{cluster}/acls"] = "getKafkaAcls",
        ["POST v3/clusters/{cluster}/acls"] = "createKafkaAcls",
        ["DELETE v3/clusters/{cluster}/acls"] = "deleteKafkaAcls",
        ["GET v3/clusters/{cluster}/broker-configs"] = "listKafkaClusterConfigs",
        ["POST v3/clusters/{cluster}/broker-configs:alter"] = "updateKafkaClusterConfigs",
        ["GET v3/clusters/{cluster}/broker-configs/{config}"] = "getKafkaClusterConfig",
        ["PUT v3/clusters/{cluster}/broker-configs/{config}"] = "updateKafkaClusterConfig",
        ["DELETE v3/clusters/{cluster}/broker-configs/{config}"] = "deleteKafkaClusterConfig",
        ["GET v3/clusters/{cluster}/consumer-groups"] = "listKafkaConsumerGroups",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}"] = "getKafkaConsumerGroup",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/consumers"] = "listKafkaConsumers",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/lag-summary"] = "getKafkaConsumerGroupLagSummary",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/lags"] = "listKafkaConsumerLags",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/lags/{topic}/partitions/{partition}"] = "getKafkaConsumerLag",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}"] = "getKafkaConsumer",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}/assignments"] = "listKafkaConsumerAssignment",
        ["GET v3/clusters/{cluster}/consumer-groups/{group}/consumers/{consumer}/assignments/{topic}/partitions/{partition}"] =
            "getKafkaConsumerAssignment",
        ["GET v3/clusters/{cluster}/topics"] = "listKafkaTopics",
        ["POST v3/clusters/{cluster}/topics"] = "createKafkaTopic",
        ["GET v3/clusters/{cluster}/topics/{topic}"] = "getKafkaTopic",
        ["PATCH v3/clusters/{cluster}/topics/{topic}"] = "updatePartitionCountKafkaTopic",
        ["DELETE v3/clusters/{cluster}/topics/{topic}"] = "deleteKafkaTopic",
        ["GET v3/clusters/{cluster}/topics/{topic}/configs"] = "listKafkaTopicConfigs",
        ["POST v3/clusters/{cluster}/topics/{topic}/configs:alter"] = "updateKafkaTopicConfigBatch",
        ["GET v3/clusters/{cluster}/topics/{topic}/configs/{config}"] = "getKafkaTopicConfig",
        ["PUT v3/clusters/{cluster}/topics/{topic}/configs/{config}"] = "updateKafkaTopicConfig",
        ["DELETE v3/clusters/{cluster}/topics/{topic}/configs/{config}"] = "deleteKafkaTopicConfig",
        ["GET v3/clusters/{cluster}/topics/{topic}/partitions/{partition}/offset"] = "listKafkaPartitionOffsets",
        ["GET v3/clusters/{cluster}/topics/{topic}/partitions"] = "listKafkaPartitions",
        ["GET v3/clusters/{cluster}/topics/{topic}/partitions/{partition}"] = "getKafkaPartition",
        ["GET v3/clusters/{cluster}/topics/-/configs"] = "listKafkaAllTopicConfigs",
        ["POST v3/clusters/{cluster}/topics/{topic}/records"] = "produceRecord",
        ["POST v3/clusters/{cluster}/topics/{topic}/records:batch"] = "produceRecordsBatch",
    };

    /// <summary>Returns the id of an operation.</summary>
    /// <param name="method">The HTTP method.</param>
    /// <param name="path">The path, without its first slash.</param>
    public static string Of(string method, string path) =>
        OfConfluent.GetValueOrDefault($"{method} {path}")
        ?? method.ToLowerInvariant()
            + string.Concat(
                Words().Matches(path.Length == 0 ? "root" : path).Select(word => char.ToUpperInvariant(word.Value[0]) + word.Value[1..])
            );

    [GeneratedRegex("[A-Za-z0-9]+")]
    private static partial Regex Words();
}
