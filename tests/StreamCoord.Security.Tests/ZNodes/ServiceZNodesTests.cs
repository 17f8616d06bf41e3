using System.Globalization;
using System.Text;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Security.Tests.ZNodes;

/// <summary>Tests path matching for service znodes and generates their permission table.</summary>
public sealed class ServiceZNodesTests
{
    private const string Page = "docs/operating/znodes.md";
    private const string Begin = "<!-- Made from src/StreamCoord.Security/ZNodes/ServiceZNodes.cs by ServiceZNodesTests. -->\n";
    private const string End = "<!-- end -->\n";

    [Theory]
    [InlineData("/admin/delete_topics/orders", ZNodePermissions.Create, "Delete on the topic", "orders")]
    [InlineData("/config/topics/pay", ZNodePermissions.Write, "AlterConfigs on the topic", "pay")]
    [InlineData("/config/groups/team%2Fapp", ZNodePermissions.Write, "AlterConfigs on the group", "team/app")]
    [InlineData("/controller", ZNodePermissions.Delete, "Alter on the cluster", "kafka-cluster")]
    [InlineData("/zookeeper/quota/a/b", ZNodePermissions.Create, "AlterConfigs on the cluster", "kafka-cluster")]
    public void AChange_NeedsThePermissionOfKafkasRequest(string path, ZNodePermissions change, string needed, string resource)
    {
        ServiceZNode node = ServiceZNodes.Find(path)!;
        ZNodeRight right = node.RightFor(change);

        Assert.Equal((needed, resource), (right.ToString(), node.ResourceOf(right, path)));
    }

    [Theory]
    [InlineData("/latest_producer_id_block")]
    [InlineData("/controller_epoch")]
    [InlineData("/streamcoord/topics/a")]
    [InlineData("/config/users/alice/clients/a")]
    [InlineData("/kafka-acl")]
    public void WhatTheServiceKeeps_IsItsOwn(string path) =>
        Assert.All([ZNodePermissions.Create, ZNodePermissions.Write, ZNodePermissions.Delete, ZNodePermissions.Admin], change =>
            Assert.Equal(ZNodeRight.ServiceOnly, ServiceZNodes.Find(path)!.RightFor(change))
        );

    [Theory]
    [InlineData("/app")]
    [InlineData("/config/app")]
    [InlineData("/config/topicsx")]
    [InlineData("/controller2")]
    [InlineData("/zookeeper/app")]
    [InlineData("")]
    [InlineData("//")]
    public void EveryOtherPath_IsNot(string path) => Assert.Null(ServiceZNodes.Find(path));

    [Fact]
    public void TheDocument_SaysWhatTheTableSays()
    {
        var table = new StringBuilder("\n| Znode | Content | Permissions |\n|---|---|---|\n");
        IEnumerable<IGrouping<string, string>> rows = ServiceZNodes.All.GroupBy(
            node => $"{node.Holds} | {Rights(node)}",
            node => $"`{node.Path}`"
        );
        foreach (IGrouping<string, string> paths in rows)
        {
            table.Append(CultureInfo.InvariantCulture, $"| {string.Join(", ", paths)} | {paths.Key} |\n");
        }
        string page = File.ReadAllText(RepositoryFiles.PathOf(Page));
        int begin = page.IndexOf(Begin, StringComparison.Ordinal) + Begin.Length;
        int end = page.IndexOf(End, StringComparison.Ordinal);

        Assert.Null(GeneratedDocument.Compare(Page, $"{page[..begin]}{table}\n{page[end..]}"));
    }

    private static string Rights(ServiceZNode node)
    {
        (string Change, ZNodeRight Right)[] changes =
        [
            ("create", node.Create),
            ("set", node.SetData),
            ("delete", node.Delete),
            ("setACL", node.SetAcl),
        ];
        IEnumerable<string> rights = changes
            .Where(change => change.Right != ZNodeRight.ServiceOnly)
            .GroupBy(change => change.Right)
            .Select(same =>
                $"{string.Join(", ", same.Select(change => change.Change))}: {(same.Key == ZNodeRight.None ? "any client" : same.Key)}"
            );
        return string.Join("; ", rights);
    }
}
