using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Log.Storage;

namespace StreamCoord.Cli.Apply;

/// <summary>Reads files, and compares the cluster with them. It changes nothing. For one command.</summary>
internal sealed class Planner
{
    private const string InventoryKey = "inventory";

    private readonly Target _target;
    private readonly IReadOnlyList<Section> _sections;
    private readonly Dictionary<string, YamlValue> _inventoryOf = [];
    private readonly Dictionary<string, string> _nameOf = [];

    /// <exception cref="CliException">A file is invalid.</exception>
    public Planner(Target target, IEnumerable<string> paths)
    {
        (_target, _sections) = (target, Section.All(target));
        foreach (string path in paths.DistinctBy(Path.GetFullPath))
        {
            IReadOnlyList<YamlValue> documents = YamlFiles.Parse(path, YamlFiles.ReadText(path, path));
            // An empty file is more often a failed download or template than a wish to have nothing.
            if (documents.All(document => document.IsNull))
            {
                throw CliException.Usage($"{path}: The file is empty. It needs a section, such as 'topics:'.");
            }
            _nameOf[path] = NameOf(Path.GetFullPath(path));
            documents.ToList().ForEach(Read);
        }
    }

    public bool HasInventory => _inventoryOf.Count > 0;

    public async Task<Plan> PlanAsync(bool prunes)
    {
        Identity caller = await _target.IdentifyAsync();
        var ownership = new Ownership(await ReadInventoriesAsync(), path => _nameOf[path]);
        (List<IReadOnlyList<Step>> batches, List<IReadOnlyList<Step>> deletions) = ([], []);
        (List<string> obstacles, List<string> kept) = ([], []);
        foreach (Section section in _sections)
        {
            IReadOnlyList<Finding> findings = await section.CompareAsync(ownership, prunes);
            obstacles.AddRange(findings.Select(each => each.Obstacle).OfType<string>());
            kept.AddRange(findings.Select(each => each.Kept).OfType<string>());
            ILookup<bool, Step> steps = findings.Select(each => each.Step).OfType<Step>().ToLookup(step => step.Kind == StepKind.Delete);
            batches.AddRange(ByStage(steps[false]));
            deletions.InsertRange(0, ByStage(steps[true]));
        }
        // Deletions come last, so that an ACL or a role is removed only after its replacement exists.
        return new(caller.ClusterId, [.. batches, .. deletions], obstacles, kept, ownership.Inventories);
    }

    // prod/topics.yaml must not prune what stage/topics.yaml has created, but each checkout of a repository has the same files.
    private static string NameOf(string path)
    {
        DirectoryInfo? root = Directory.GetParent(path);
        while (root is not null && !DiskPaths.Exists(Path.Combine(root.FullName, ".git")))
        {
            root = root.Parent;
        }
        return (root is null ? path : Path.GetRelativePath(root.FullName, path)).Replace(Path.DirectorySeparatorChar, '/');
    }

    private static IEnumerable<Step[]> ByStage(IEnumerable<Step> steps) =>
        steps.GroupBy(step => step.Stage).OrderBy(stage => stage.Key).Select(stage => stage.ToArray());

    private void Read(YamlValue document)
    {
        YamlFields fields = document.Fields([InventoryKey, .. _sections.Select(section => section.Key)]);
        if (fields[InventoryKey] is { } inventory)
        {
            inventory.Require(ZNodeSection.CheckPath(inventory.Text()));
            inventory.Require(_inventoryOf.TryAdd(inventory.File, inventory) ? null : "The file names an inventory twice. Remove one.");
        }
        foreach (Section section in _sections)
        {
            if (fields[section.Key] is { } content)
            {
                section.Read(content);
            }
        }
    }

    private async Task<Dictionary<string, Inventory>> ReadInventoriesAsync()
    {
        Dictionary<string, Inventory> ofFile = [];
        foreach (IGrouping<string, YamlValue> files in _inventoryOf.Values.GroupBy(each => each.Text()))
        {
            string path = files.Key;
            if (files.GroupBy(each => _nameOf[each.File]).FirstOrDefault(same => same.Count() > 1) is { } twins)
            {
                throw twins
                    .Last()
                    .Refuse(
                        $"{twins.First().File} has the same path in its repository and the same inventory. Give each its own inventory."
                    );
            }
            files.First().Require(await _target.ZNodes.CheckAsync(path));
            files.First().Require(_sections.OfType<ZNodeSection>().Single().Lists(path) ? $"{path} is also listed under 'znodes'." : null);
            ZNodeWithData? found = await _target.Call.FindAsync(ZNodeApi.Read(path));
            var inventory = new Inventory(
                path,
                found?.Stat.Version,
                found?.DataBase64 is not { IsEmpty: false } data
                    ? new Dictionary<string, Created>()
                    : Inventory.TryRead(data)
                        ?? throw files.First().Refuse($"{path} has other data, or an inventory of a later version. Choose another path.")
            );
            files.ToList().ForEach(each => ofFile[each.File] = inventory);
        }
        return ofFile;
    }
}
