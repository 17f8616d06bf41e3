namespace StreamCoord.Groups.Consumer;

/// <summary>The ACLs of one moment. Immutable, so results can be cached for as long as the instance is current.</summary>
internal interface ITopicPermissions
{
    bool MayDescribe(Subscriber client, string topic);
}
