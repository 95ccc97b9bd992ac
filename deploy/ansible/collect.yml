# Collects a bundle on every broker and controller, and fetches it. See ../README.md.
- name: Collect kafsck bundles
  hosts: "{{ kafsck_hosts | default('kafka') }}"
  gather_facts: false
  strategy: free # a slow disk does not hold up the other hosts
  vars:
    start_dir: "{{ lookup('ansible.builtin.env', 'PWD') }}"
    local_binary: "{{ [start_dir, kafsck_binary | default('kafsck')] | path_join }}"
    local_bundle: "{{ [start_dir, kafsck_out | default('bundles'), inventory_hostname ~ '.kafsck'] | path_join }}"
    log_dirs: "{{ kafsck_log_dirs.split(',') | map('trim') | list if kafsck_log_dirs is string else kafsck_log_dirs }}"
  tasks:
    - name: Keep an earlier bundle from passing for a new one
      ansible.builtin.assert:
        that: local_bundle is not exists
        fail_msg: "{{ local_bundle }} exists. Set kafsck_out to a new folder, or use --limit for the hosts that are missing."
        quiet: true

    - name: Create a work directory
      ansible.builtin.tempfile:
        state: directory
        path: "{{ kafsck_work_dir | default('/var/tmp') }}"
        prefix: kafsck-
      register: work

    - name: Collect and fetch
      block:
        - name: Copy kafsck
          ansible.builtin.copy:
            src: "{{ local_binary }}"
            dest: "{{ work.path }}/kafsck"
            mode: "0700"

        - name: Read the log directories
          ansible.builtin.command:
            cmd: "./kafsck collect --out bundle.kafsck {{ '--quick' if kafsck_quick | default(true) | bool else '' }} {{ kafsck_flags | default('') }} {{ log_dirs | map('quote') | join(' ') }}"
            chdir: "{{ work.path }}"
          register: collected
          changed_when: false
          failed_when: collected.rc not in [0, 2] # after 2 there may be a bundle of what was readable

        - name: Fetch the bundle
          ansible.builtin.import_tasks: fetch.yml
          vars:
            fetch_name: bundle.kafsck
            fetch_to: "{{ local_bundle }}"
            fetch_required: "{{ collected.rc == 0 }}"

        - name: Report what was not read
          ansible.builtin.fail:
            msg: "{{ collected.stderr or collected.stdout or collected.msg }}"
          when: collected.rc != 0
      always:
        - name: Remove the work directory
          ansible.builtin.file:
            path: "{{ work.path }}"
            state: absent
